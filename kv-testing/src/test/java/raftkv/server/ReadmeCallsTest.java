package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * Makes the grpcurl calls of the README and of docs/api.md, in their order, with a client that only
 * uses reflection.
 */
@Timeout(120)
class ReadmeCallsTest {
  private static final Pattern CALL =
      Pattern.compile("\\$ grpcurl -plaintext (?:-d '(.*)' )?localhost:900([123]) (\\S+)");

  private record Call(String json, int node, String method) {}

  @TempDir Path directory;

  @Test
  void callsOfTheReadmeAreAnswered() throws Exception {
    List<Call> calls = calls(Path.of("..", "README.md"));
    List<String> answers = new ArrayList<>();

    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      for (Call call : calls) {
        answers.add(ReflectionClient.of(cluster, call.node()).call(call.method(), call.json()));
      }
    }

    assertThat(answers).hasSizeGreaterThan(10);
    assertThat(answers.get(1)).contains("\"found\":true", "\"value\":\"value1\"");
    assertThat(answers.get(3)).contains("\"succeeded\":true");
    assertThat(answers.get(5)).contains("\"count\":\"1\"");
    assertThat(answers.get(7)).contains("REQUEST_OUTCOME_APPLIED");
    assertThat(answers.get(8)).contains("\"found\":true");
    assertThat(answers.get(pipelined(calls)))
        .contains("\"id\":\"1\"", "\"id\":\"2\"", "\"count\":");
    assertThat(answers.get(answers.size() - 1)).contains("SERVING");
  }

  @Test
  void callsOfTheApiPageAreAnswered() throws Exception {
    Map<String, String> answers = new HashMap<>();

    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      ReflectionClient.of(cluster, 1)
          .call("kv.v1.KvService/Put", "{\"key\":\"a\",\"value\":\"1\"}");
      for (Call call : calls(Path.of("..", "docs", "api.md"))) {
        // A watch goes on until its client ends it: ServedLeasesTest has some.
        if (!call.method().endsWith("/Watch")) {
          answers.put(
              call.method(),
              ReflectionClient.of(cluster, call.node()).call(call.method(), call.json()));
        }
      }
    }

    assertThat(answers.get("kv.v1.KvService/Txn"))
        .contains("\"succeeded\":true", "\"results\":[{\"put\":{");
    assertThat(answers.get("kv.v1.KvService/LeaseKeepAlive")).contains("\"ttlMs\":\"60000\"");
    assertThat(answers.get("kv.v1.KvService/LeaseInfo")).contains("job/2");
    assertThat(answers.get("kv.v1.KvService/LeaseRevoke")).contains("\"deleted\":\"1\"");
    assertThat(answers.get("kv.v1.KvService/List")).contains("job/1");
  }

  private static int pipelined(List<Call> calls) {
    return calls.stream().map(Call::method).toList().indexOf("kv.v1.KvService/Pipeline");
  }

  private static List<Call> calls(Path page) throws IOException {
    List<Call> calls = new ArrayList<>();
    for (String line : Files.readAllLines(page)) {
      Matcher matcher = CALL.matcher(line);
      if (matcher.matches()) {
        String json = matcher.group(1) == null ? "{}" : matcher.group(1);
        calls.add(new Call(json, Integer.parseInt(matcher.group(2)), matcher.group(3)));
      } else {
        assertThat(line).as("a call that this test understands").doesNotStartWith("$ grpcurl");
      }
    }
    return calls;
  }
}

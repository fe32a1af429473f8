package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.errors.ExitCode;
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
    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      checkReadme(cluster);
    }
  }

  @Test
  void callsOfTheApiPageAreAnswered() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      checkApiPage(cluster);
    }
  }

  @Tag("long")
  @Test
  void callsAreAnsweredByAnOldCluster() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      KvClient client = cluster.client();
      for (int first = 0; first < 30_000; first += 500) {
        IntStream.range(first, first + 500)
            .mapToObj(i -> WriteOptions.DEFAULT.withId(new RequestId("past-" + i, 1), null))
            .map(options -> client.async().put("past", KvValue.of(""), options))
            .toList()
            .forEach(CompletableFuture::join);
      }
      client.cluster().compact(client.delete("past").index()).join();
      client.cluster().snapshot(0, Duration.ofMinutes(1)).join();
      IntStream.rangeClosed(1, 3).forEach(cluster::restart);

      checkReadme(cluster);
      checkApiPage(cluster);
    }
  }

  @Tag("long")
  @Test
  void callsAreAnsweredByARestoredCluster(@TempDir Path lost) throws Exception {
    Path source;
    try (KvCluster cluster = Internals.clusterIn(lost, 1).start()) {
      source = cluster.directory(1);
      cluster.stop(1);
    }
    try (KvCluster cluster = Internals.clusterIn(directory, 3).build()) {
      for (int id = 1; id <= 3; id++) {
        String[] restore = {
          "restore",
          "" + source,
          "--uncommitted",
          "--id=" + id,
          "--members=1,2,3",
          "--cluster=test",
          "--data-dir=" + cluster.directory(id)
        };
        assertThat(Tools.run(restore, System.out, System.err)).isEqualTo(ExitCode.CLEAN);
        cluster.startNode(id);
      }
      cluster.awaitReady();
      cluster.client().cluster().forgetClientIds().join();
      IntStream.rangeClosed(1, 3).forEach(cluster::restart);

      checkReadme(cluster);
      checkApiPage(cluster);
    }
  }

  private static void checkReadme(KvCluster cluster) throws Exception {
    Map<String, List<String>> answers = answersTo(Path.of("..", "README.md"), cluster);

    assertThat(answers).containsOnlyKeys("Put");
    assertThat(answers.get("Put")).hasSize(2).allMatch(put -> put.contains("\"version\":\"1\""));
    assertThat(answers.get("Put").get(0)).doesNotContain("\"deduplicated\":true");
    assertThat(answers.get("Put").get(1)).contains("\"deduplicated\":true");
  }

  private static void checkApiPage(KvCluster cluster) throws Exception {
    Map<String, List<String>> answers = answersTo(Path.of("..", "docs", "api.md"), cluster);

    assertThat(answers.get("CompareAndSet").get(0)).contains("\"succeeded\":true");
    assertThat(answers.get("Count").get(0)).contains("\"count\":\"1\"");
    assertThat(answers.get("GetRequestOutcome").get(0)).contains("REQUEST_OUTCOME_APPLIED");
    assertThat(answers.get("Delete").get(0)).contains("\"found\":true");
    assertThat(answers.get("Pipeline").get(0))
        .contains("\"id\":\"1\"", "\"id\":\"2\"", "\"count\":");
    assertThat(answers.get("Check").get(0)).contains("SERVING");
    assertThat(answers.get("Txn").get(0)).contains("\"succeeded\":true", "\"results\":[{\"put\":{");
    assertThat(answers.get("LeaseKeepAlive").get(0)).contains("\"ttlMs\":\"60000\"");
    assertThat(answers.get("LeaseInfo").get(0)).contains("job/2");
    assertThat(answers.get("LeaseRevoke").get(0)).contains("\"deleted\":\"1\"");
    assertThat(answers.get("List")).last().asString().contains("job/1");
  }

  /** Makes a page's calls, and returns the answers by the method's simple name. */
  private static Map<String, List<String>> answersTo(Path page, KvCluster cluster)
      throws Exception {
    Map<String, List<String>> answers = new HashMap<>();
    for (Call call : calls(page)) {
      String name = call.method().substring(call.method().indexOf('/') + 1);
      // A watch goes on until its client ends it: ServedLeasesTest has some.
      if (!name.equals("Watch")) {
        answers
            .computeIfAbsent(name, any -> new ArrayList<>())
            .add(ReflectionClient.of(cluster, call.node()).call(call.method(), call.json()));
      }
    }
    return answers;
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

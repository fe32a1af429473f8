package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.cli.CallFixture.Call;
import raftkv.client.KvValue;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** Keys, names and ids stay text in messages and in suggested commands. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class UsersTextTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put TEXT v",
        "del TEXT",
        "get TEXT/none",
        "cas TEXT/new v --if-absent",
        "del --prefix TEXT/none",
        "elect TEXT",
        "txn TEXT",
        "get k --timeout TEXT",
        "TEXT"
      })
  void lineFeedDoesNotForgeALine(String command) {
    String text = "a\nforged";
    fixture.store(text, KvValue.of(text));

    Call call = fixture.call(command.replace("TEXT", text).split(" "));

    assertThat(call.out() + call.err()).contains("a\\nforged").doesNotContain(text);
  }

  @Test
  void outcomeCommandQuotesTheClientId() {
    String start = "kv-cli --port " + fixture.cluster().node(1).port() + " outcome --client-id";

    assertThat(unknownPut("a $(b)")).endsWith(start + " 'a $(b)' --seq 1\n");
    assertThat(unknownPut("-a")).endsWith(start + "=-a --seq 1\n");
    assertThat(unknownPut("'\\\n")).endsWith(start + " $'\\x27\\\\\\n' --seq 1\n");
  }

  private String unknownPut(String clientId) {
    Refusal unknown = Refusal.of(Code.FAILED_PRECONDITION, "SEQ_NUM_TOO_OLD", "UNKNOWN");
    fixture.cluster().node(1).next(Treatment.refuse(unknown));
    return fixture.callAt(1, "put", "k", "v", "--client-id=" + clientId, "--seq=1").err();
  }

  @Test
  void commandOfAShellSuggestsTheShellsCluster() {
    fixture.stdin("put k v\ndel --prefix k\n".getBytes(StandardCharsets.UTF_8));

    assertThat(fixture.callAt(1, "shell").err())
        .contains("kv-cli --port " + fixture.cluster().node(1).port() + " revert --prefix k");
  }

  @Test
  void resumeOptionQuotesTheClientId() {
    fixture.stdin("k v\n".getBytes(StandardCharsets.UTF_8));

    assertThat(fixture.call("load", "-", "--client-id", "a b").err())
        .contains("resume with --client-id 'a b'");
  }
}

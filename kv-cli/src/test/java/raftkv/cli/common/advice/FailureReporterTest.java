package raftkv.cli.common.advice;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.grpc.Status;
import io.grpc.Status.Code;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** Exit codes and error messages. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class FailureReporterTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  private void nodeOneAlways(Treatment treatment) {
    for (int i = 0; i < 80; i++) {
      fixture.cluster().node(1).next(treatment);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "INVALID_ARGUMENT,    KEY_EMPTY,           NOT_APPLIED, 5",
    "INVALID_ARGUMENT,    VALUE_TOO_LARGE,     NOT_APPLIED, 5",
    "INVALID_ARGUMENT,    SEQ_NUM_REUSED,      NOT_APPLIED, 5",
    "FAILED_PRECONDITION, SEQ_NUM_TOO_OLD,     UNKNOWN,     4",
    "FAILED_PRECONDITION, ANSWER_FORGOTTEN,    APPLIED,     0",
    "FAILED_PRECONDITION, CANCELLED_BY_CLIENT, NOT_APPLIED, 5",
    "RESOURCE_EXHAUSTED,  DISK_FULL,           NOT_APPLIED, 3",
    "RESOURCE_EXHAUSTED,  STORE_FULL,          NOT_APPLIED, 3",
    "UNAVAILABLE,         NO_LEADER,           NOT_APPLIED, 3",
    "UNAVAILABLE,         PROPOSAL_DROPPED,    NOT_APPLIED, 3",
    "UNAVAILABLE,         OVERLOADED,          NOT_APPLIED, 3",
    "UNAVAILABLE,         NOT_READY,           NOT_APPLIED, 3",
    "UNAVAILABLE,         OUTCOME_UNKNOWN,     UNKNOWN,     4",
    "DEADLINE_EXCEEDED,   OUTCOME_UNKNOWN,     UNKNOWN,     4",
    "FAILED_PRECONDITION, SESSION_EXPIRED,     UNKNOWN,     4",
  })
  void everyReasonHasItsExitCode(Code code, String reason, String outcome, int exit) {
    // The retry delay exceeds the deadline, so the first refusal ends the call.
    nodeOneAlways(Treatment.refuse(Refusal.of(code, reason, outcome).retryAfterMillis(60_000)));

    Call put =
        fixture.callAt(1, "put", "k", "v", "--timeout", "20s", "--client-id", "me", "--seq", "1");

    if (exit == ExitCode.UNAVAILABLE || reason.equals("VALUE_TOO_LARGE")) {
      assertThat(put.code()).as("it may be a retry").isEqualTo(ExitCode.UNKNOWN);
      put = fixture.callAt(1, "put", "k", "v", "--timeout", "20s");
    }
    assertThat(put.code()).isEqualTo(exit);
    assertThat(put.err()).contains(reason).contains("put 'k'");
  }

  @Test
  void oldDataFormatComesWithTheWayOut() {
    nodeOneAlways(
        Treatment.refuse(
            Refusal.of(Code.UNAVAILABLE, "NOT_READY", "NOT_APPLIED")
                .with("waits_for", "old data format: run kv-cli upgrade finish")
                .retryAfterMillis(60_000)));

    assertThat(fixture.callAt(1, "put", "k", "v", "--timeout", "20s").err())
        .contains("Hint: run 'kv-cli upgrade finish' with all nodes");
  }

  @Test
  void lostConnectionIsFourWithAdvice() {
    nodeOneAlways(Treatment.fail(Status.UNAVAILABLE));

    Call put = fixture.timeOutAfter("OUTCOME UNKNOWN", 1, "put k v");

    assertThat(put.code()).isEqualTo(4);
    assertThat(put.err())
        .contains("OUTCOME UNKNOWN")
        .containsPattern("kv-cli --port \\d+ outcome --client-id [0-9a-f]{32} --seq 1");
  }

  /** After an eviction, servers need the session's start to find a later session. */
  @Test
  void adviceNamesTheStartOfTheSession() {
    fixture.cluster().store().skipTo(500);
    nodeOneAlways(Treatment.fail(Status.UNAVAILABLE));

    Call put = fixture.timeOutAfter("OUTCOME UNKNOWN", 1, "put k v");
    Call json = fixture.timeOutAfter("session_start", 1, "put k v -o json");

    assertThat(put.err())
        .containsPattern(" outcome --client-id [0-9a-f]{32} --seq 1 --session-start 500\n");
    assertThat(json.out())
        .containsPattern("\"client_id\":\"[0-9a-f]{32}\",\"seq_num\":1,\"session_start\":500");
  }

  @Test
  void lostCancelIsFourAndMayBeRepeated() {
    nodeOneAlways(Treatment.fail(Status.UNAVAILABLE));
    String question = "outcome --client-id me --seq 7";

    Call lost = fixture.timeOutAfter("OUTCOME UNKNOWN", 1, question + " --cancel");
    Call asked = fixture.callAt(1, (question + " --timeout 1s").split(" "));

    assertThat(lost.code()).isEqualTo(4);
    assertThat(lost.err())
        .startsWith("kv-cli: cancel of me/7: OUTCOME UNKNOWN")
        .contains("Hint: repeat the command");
    assertThat(asked.code()).isEqualTo(3);
    assertThat(asked.err()).startsWith("kv-cli: outcome of me/7: failed");
  }

  @Test
  void stoppedNodeIsThreeWithAdvice() {
    fixture.cluster().node(1).stop();

    Call put = fixture.timeOutAfter("start the nodes", 1, "put k v");
    Call get = fixture.callAt(1, "get", "k", "--timeout", "250ms");

    assertThat(put.code()).isEqualTo(3);
    assertThat(put.err()).contains("NOT_CONNECTED").contains("Hint: start the nodes");
    assertThat(get.code()).isEqualTo(3);
  }

  @Test
  void portOfAStatusPageIsNotReportedAsAStoppedNode() throws IOException {
    HttpServer page = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
    page.start();
    try {
      String port = Integer.toString(page.getAddress().getPort());

      Call get = fixture.timeOutAfter("is a web server", "get k --endpoints " + port);

      assertThat(get.code()).isEqualTo(ExitCode.UNAVAILABLE);
      assertThat(get.err()).contains("Hint: localhost:" + port + " is a web server", "--port");
    } finally {
      page.stop(0);
    }
  }

  /** The port accepts connections, but the node does not respond, like a paused process. */
  @Test
  void pausedNodeIsNotReportedAsStopped() throws IOException {
    try (ServerSocket paused = new ServerSocket(0, 50, InetAddress.getByName("localhost"))) {
      String port = Integer.toString(paused.getLocalPort());
      for (String command : List.of("put k v", "get k", "list", "load -")) {
        String[] args = (command + " --timeout 300ms --port " + port).split(" ");

        Call call = fixture.call(Map.of(), args);

        assertThat(call.code()).isEqualTo(ExitCode.UNAVAILABLE);
        assertThat(call.err())
            .containsPattern("(not applied|failed): [A-Z_]+, timed out .*\n")
            .contains("Hint: the nodes may be overloaded")
            .doesNotContain("start the nodes", "CallOptions", "nanos", "exceeded");
      }
    }
  }

  @Test
  void missingAnswerIsReportedInPlainWords() {
    fixture.cluster().node(1).hang();

    // The write waits for the node's status.
    Call write = fixture.timeOutAfter("could be sent", 1, "put k v --client-id me --seq 1");
    Call read = fixture.timeOutAfter("waiting for a response", 1, "get k");

    assertThat(write.code()).isEqualTo(ExitCode.UNKNOWN);
    assertThat(write.err())
        .contains("put 'k': OUTCOME UNKNOWN, it may have been applied: ")
        .contains("timed out before the request could be sent\n")
        .contains("Hint: this shows the outcome", " outcome --client-id me --seq 1\n");
    assertThat(read.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(read.err())
        .contains("get 'k': failed: ", "timed out waiting for a response\n")
        .contains("Hint: the nodes may be overloaded");
  }

  @Test
  void conditionWhoseAnswerIsForgottenIsUnknown() {
    nodeOneAlways(
        Treatment.refuse(Refusal.of(Code.FAILED_PRECONDITION, "ANSWER_FORGOTTEN", "APPLIED")));

    assertThat(fixture.callAt(1, "cas", "k", "v", "--if-absent").code()).isEqualTo(4);
    assertThat(fixture.callAt(1, "del", "k", "--if-index", "3").code()).isEqualTo(4);
    assertThat(fixture.callAt(1, "del", "k").code()).isZero();
  }

  @Test
  void leaderOnlyShowsNotLeaderWithTheHint() {
    fixture
        .cluster()
        .node(2)
        .next(
            Treatment.refuse(
                Refusal.of(Code.UNAVAILABLE, "NOT_LEADER", "NOT_APPLIED")
                    .with("leader_id", 1)
                    .with("leader_endpoint", "localhost:9001")
                    .with("term", 1)));

    Call put = fixture.callAt(2, "put", "k", "v", "--leader-only");

    assertThat(put.code()).isEqualTo(3);
    assertThat(put.err()).contains("NOT_LEADER").contains("leader: node 1 at localhost:9001");
  }

  @Test
  void pinnedPortTalksToThatNodeAlone() {
    fixture.callAt(2, "put", "k", "v");

    assertThat(fixture.cluster().node(2).received()).hasSize(1);
    assertThat(fixture.cluster().node(1).received()).isEmpty();
    assertThat(fixture.cluster().node(1).leaderQuestions()).isZero();
  }

  @Test
  void jsonErrorsAreObjectsToo() {
    nodeOneAlways(
        Treatment.refuse(
            Refusal.of(Code.INVALID_ARGUMENT, "KEY_TOO_LARGE", "NOT_APPLIED")
                .badField("key")
                .with("limit", 1024)));

    Call put = fixture.callAt(1, "put", "k", "v", "-o", "json");

    assertThat(put.code()).isEqualTo(5);
    assertThat(put.out())
        .startsWith("{\"error\":{\"reason\":\"KEY_TOO_LARGE\",\"outcome\":\"NOT_APPLIED\"")
        .contains("\"field\":\"key\"")
        .contains("\"limit\":\"1024\"");
  }

  @Test
  void bulkReportsWhatFailedAndKeepsTheWorstCode() {
    fixture.stdin("a 1\nb 2\nc 3\n".getBytes(java.nio.charset.StandardCharsets.UTF_8));
    fixture
        .cluster()
        .node(1)
        .next(
            Treatment.answer(),
            Treatment.refuse(Refusal.of(Code.INVALID_ARGUMENT, "VALUE_TOO_LARGE", "NOT_APPLIED")));

    Call put = fixture.callAt(1, "put", "--from", "-");

    assertThat(put.code()).isEqualTo(5);
    assertThat(put.out()).contains("a stored", "c stored", "2 of 3 keys stored");
    assertThat(put.err()).contains("put 'b'");
  }

  @Test
  void optionsMayStandBeforeOrAfterTheCommand() {
    String port = Integer.toString(fixture.cluster().node(1).port());

    assertThat(fixture.call(Map.of(), "--port", port, "-o", "json", "put", "k", "v").out())
        .startsWith("{");
    assertThat(fixture.call(Map.of(), "put", "k", "v", "-o", "json", "--port", port).out())
        .startsWith("{");
    String endpoints = String.join(",", fixture.cluster().endpoints());
    assertThat(fixture.call(Map.of(), "--endpoints", endpoints, "get", "k").out()).isEqualTo("v\n");
    assertThat(fixture.call(Map.of(), "get", "--endpoints=" + endpoints, "k").out())
        .isEqualTo("v\n");
  }

  @Test
  void verboseShowsAttemptsAndNodesOnStderr() {
    fixture.cluster().node(1).next(Treatment.fail(Status.UNAVAILABLE));

    Call put = fixture.call("-v", "put", "k", "v");

    assertThat(put.out()).startsWith("k stored");
    assertThat(put.err())
        .containsPattern("Put copy 1 to localhost:" + fixture.cluster().node(1).port())
        .contains("NO_ANSWER")
        .contains("Put copy 2 to");
  }

  @Test
  void mistakesAreTwoAndOneSentence() {
    List<String[]> mistakes =
        List.of(
            new String[] {"nonsense"},
            new String[] {"--nonsense"},
            new String[] {"-v"},
            new String[] {"put", "k"},
            new String[] {"put", "k", "v", "w"},
            new String[] {"get"},
            new String[] {"get", "k", "--port", "99999"},
            new String[] {"get", "k", "--port", "x"},
            new String[] {"get", "k", "--port", "1", "--endpoints", "a:1"},
            new String[] {"get", "k", "--endpoints", "a"},
            new String[] {"get", "k", "--timeout", "5x"},
            new String[] {"get", "k", "--timeout", "0s"},
            new String[] {"get", "k", "-o", "xml"},
            new String[] {"get", "k", "--consistency", "eventual"},
            new String[] {"transfer", "x"},
            new String[] {"status", "--wait", "long"},
            new String[] {"outcome", "--seq", "1"});
    for (String[] mistake : mistakes) {
      Call call = fixture.call(mistake);

      assertThat(call.code()).as(String.join(" ", mistake)).isEqualTo(2);
      assertThat(call.err()).startsWith("kv-cli: ").doesNotContain("Exception");
      assertThat(call.err().lines().count()).as(call.err()).isLessThanOrEqualTo(3);
      assertThat(call.out()).isEmpty();
    }
  }

  @Test
  void helpAndVersionAreZero() {
    assertThat(fixture.call().out()).contains("Usage: kv-cli").contains("transfer");
    assertThat(fixture.call("--help").code()).isZero();
    assertThat(fixture.call("--version").out()).startsWith("kv-cli ");
    for (String command :
        List.of(
            "put",
            "get",
            "del",
            "cas",
            "list",
            "count",
            "status",
            "members",
            "transfer",
            "hash",
            "outcome")) {
      Call help = fixture.call(command, "--help");
      assertThat(help.code()).isZero();
      assertThat(help.out()).contains(command);
    }
  }
}

package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.cli.CallFixture.Call;
import raftkv.client.session.RequestId;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.testing.KvCluster;

/** The command outcome, and what it and a retry say about a condition. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class OutcomeCommandTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void startIsPassedOnWithAndWithoutCancel() {
    String[] question = {"outcome", "--client-id", "me", "--seq", "8", "--session-start", "3"};
    String[] cancel = Arrays.copyOf(question, 8);
    cancel[7] = "--cancel";

    fixture.call(question);
    fixture.call(cancel);

    assertThat(fixture.cluster().node(1).received())
        .hasSize(2)
        .allSatisfy(
            asked -> assertThat(((GetRequestOutcomeRequest) asked).getSessionStart()).isEqualTo(3));
  }

  @Test
  void aFailedConditionIsReportedEvenAfterItsResponseWasDropped() {
    try (KvCluster cluster = KvCluster.builder().nodes(1).memoryPerNode(64 << 20).start()) {
      Function<String, Call> cli =
          line -> fixture.call(Map.of("KV_ENDPOINTS", cluster.endpoint(1)), line.split(" "));
      String large = "v".repeat(1 << 20);
      cluster.client().put("k", large);
      String lost = "cas k new --if-absent --client-id me --seq 1";
      String won = "cas other " + large + " --if-absent --client-id me --seq 2";
      assertThat(cli.apply(lost).code()).isOne();
      assertThat(cli.apply(won).code()).isZero();
      assertOutcomes(cli);

      for (int other = 0; other < 8; other++) {
        Call call = cli.apply("cas k new --if-absent --seq 1 --client-id other" + other);
        assertThat(call.code()).isOne();
      }

      assertThat(cluster.client().fateOf(new RequestId("me", 1)).answer()).isNull();
      assertOutcomes(cli);
      assertThat(cli.apply(lost).code()).isEqualTo(1);
      assertThat(cli.apply(lost).err()).contains("condition not met").doesNotContain("applied");
      assertThat(cli.apply(won).code()).isZero();

      assertThat(cli.apply("snapshot").code()).isZero();
      cluster.restart(1);
      cluster.awaitReady();
      Call forgotten = cli.apply("outcome --client-id me --seq 1");
      assertThat(forgotten.out()).startsWith("RESULT_FORGOTTEN at index");
      assertThat(forgotten.code()).isEqualTo(4);
      assertThat(cli.apply(lost).code()).isEqualTo(4);
    }
  }

  private static void assertOutcomes(Function<String, Call> cli) {
    Call lost = cli.apply("outcome --client-id me --seq 1");
    Call won = cli.apply("outcome --client-id me --seq 2 --cancel -o json");

    assertThat(lost.out()).startsWith("CONDITION_FAILED at index");
    assertThat(lost.code()).isEqualTo(1);
    assertThat(won.out()).contains("\"outcome\":\"APPLIED\"", "\"succeeded\":true");
    assertThat(won.code()).isZero();
  }

  @Test
  void startIsAskedForWhereItMayBeMissing() {
    fixture.cluster().store().forget("me", 8);

    Call without = fixture.call("outcome", "--client-id", "me", "--seq", "8");
    Call with = fixture.call("outcome", "--client-id", "me", "--seq", "8", "--session-start", "3");

    assertThat(without.code()).isEqualTo(4);
    assertThat(without.out()).startsWith("EXPIRED");
    assertThat(without.err()).contains("--session-start");
    assertThat(with.code()).isEqualTo(4);
    assertThat(with.err()).isEmpty();
  }
}

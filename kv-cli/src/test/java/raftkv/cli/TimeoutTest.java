package raftkv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status.Code;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.cli.CallFixture.Call;
import raftkv.cli.common.ExitCode;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;

/** The option --timeout, and numbers out of range. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
class TimeoutTest {
  private final CallFixture fixture = new CallFixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  /**
   * Half of the timeout is for a silent node, the other half for the leader's view of that node.
   */
  @Test
  void silentNodeIsWaitedForAsLongAsTheTimeoutSays() {
    fixture.cluster().node(2).hang();
    long begin = System.nanoTime();

    Call call = fixture.call("status", "--timeout", "5s");

    assertThat(call.code()).isZero();
    assertThat((System.nanoTime() - begin) / 1_000_000).isBetween(2_400L, 15_000L);
  }

  @Test
  void silentNodeDoesNotDelayALoad() {
    fixture.stdin("a 1\nb 2\n".getBytes(StandardCharsets.UTF_8));
    fixture.cluster().node(1).hang();
    fixture.cluster().lead(2, 2);
    long begin = System.nanoTime();

    Call call = fixture.call("load", "-", "--timeout", "25s");

    assertThat(call.code()).isZero();
    assertThat((System.nanoTime() - begin) / 1_000_000).isLessThan(15_000);
  }

  @Test
  void loadWaitsForSilentNodesAsLongAsTheTimeoutSays() {
    for (int id = 1; id <= 3; id++) {
      fixture.cluster().node(id).hang();
    }
    long begin = System.nanoTime();

    Call call = fixture.call("load", "-", "--timeout", "3s");

    assertThat(call.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat((System.nanoTime() - begin) / 1_000_000).isGreaterThanOrEqualTo(3_000);
  }

  /** Each delay is above the time that the command gives a node by default. */
  @ParameterizedTest
  @CsvSource({"load --force -, 2200, 0 of 0 entries", "upgrade, 5200, fake"})
  void slowNodeIsWaitedForAsLongAsTheTimeoutSays(String command, int millis, String printed) {
    fixture.cluster().node(1).slowDown(Duration.ofMillis(millis));

    assertThat(fixture.callAt(1, (command + " --timeout 2m").split(" ")).out()).contains(printed);
  }

  @Test
  void timeoutOfAListIsForAllItsPages() {
    for (int i = 0; i < 4; i++) {
      fixture.call("put", "k" + i, "v");
    }
    // After the first pause, the second one no longer fits into the timeout, and ends the call.
    // The first page is read twice, the second time at its index.
    fixture
        .cluster()
        .node(1)
        .next(retryAfter(1_000), Treatment.answer(), Treatment.answer(), retryAfter(19_200));

    Call list = fixture.callAt(1, "list", "--page-size", "2", "--timeout", "20s");

    assertThat(list.out()).isEqualTo("k0\tv\nk1\tv\n");
    assertThat(list.code()).isEqualTo(ExitCode.UNAVAILABLE);
    assertThat(list.err()).contains("OVERLOADED");
  }

  private static Treatment retryAfter(int millis) {
    return Treatment.refuse(Refusal.of(Code.UNAVAILABLE, "OVERLOADED").retryAfterMillis(millis));
  }

  @ParameterizedTest
  @CsvSource({
    "put k v --timeout 200000000m, too long",
    "get k --timeout 1441m, too long",
    "get k --timeout 9999999999999999999s, too long",
    "get k --timeout 0ms, invalid duration",
    "get k --timeout s, invalid duration",
    "put k v --ttl 1h30, invalid duration",
    "put k v --ttl 3651d, too long",
    "hash --index=-5, indexes start at 1",
    "hash --index 0, indexes start at 1",
  })
  void numbersOutOfRangeAreUsageErrors(String command, String why) {
    Call call = fixture.call(command.split(" "));

    assertThat(call.code()).isEqualTo(ExitCode.USAGE);
    assertThat(call.err()).startsWith("kv-cli: ").contains(why).doesNotContain("Exception");
    assertThat(fixture.cluster().store().applied()).isEmpty();
  }

  @Test
  void longestTimeoutIsADay() {
    assertThat(fixture.call("put", "k", "v", "--timeout", "1440m").code()).isZero();
  }
}

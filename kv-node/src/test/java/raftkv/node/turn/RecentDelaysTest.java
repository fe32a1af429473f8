package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentDelaysTest {
  private static final long MILLI = 1_000_000;

  /** The clock can start anywhere; here it passes zero during the test. */
  private static final long BEGIN = -30_500;

  private final RecentDelays delays = new RecentDelays(BEGIN * MILLI);

  private void late(long atMillis, long... millis) {
    for (long each : millis) {
      delays.add((BEGIN + atMillis) * MILLI, each * MILLI);
    }
  }

  private long third() {
    return delays.thirdLongest() / MILLI;
  }

  @Test
  void twoLongDelaysAreIgnored() {
    late(100, 7_000);
    late(9_000, 8_000);

    assertThat(third()).isZero();
  }

  @Test
  void theThirdLongestCounts() {
    late(100, 40, 70, 10, 60, 20);
    assertThat(third()).isEqualTo(40);

    late(5_000, 50);
    assertThat(third()).isEqualTo(50);
  }

  @Test
  void aDelayIsForgottenAfterAMinute() {
    late(0, 40, 50, 60);
    late(59_000, 1);
    assertThat(third()).isEqualTo(40);

    late(60_000, 2);
    assertThat(third()).isZero();
  }

  @Test
  void afterALongPauseNothingOlderIsLeft() {
    late(0, 40, 50, 60);
    late(500_000, 500_000);

    assertThat(third()).isZero();
  }

  @Test
  void lateInEachSecondRequiresADelayInEverySecond() {
    for (int second = 0; second < 10; second++) {
      late(second * 1_000 + 300, 10, 60, 20);
    }
    late(10_000, 0);
    assertThat(delays.wereLate(10, 60 * MILLI)).isTrue();
    assertThat(delays.wereLate(10, 61 * MILLI)).isFalse();

    late(12_000, 60);
    assertThat(delays.wereLate(10, 60 * MILLI)).isFalse();
  }
}

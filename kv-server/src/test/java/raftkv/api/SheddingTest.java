package raftkv.api;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Calls with a deadline of a second, unless a test names another. */
class SheddingTest {
  private long nowNanos = Long.MAX_VALUE - MILLISECONDS.toNanos(500);
  private final Shedding shedding = new Shedding(() -> nowNanos);

  private boolean servesAfter(long queuedMillis) {
    return servesAfter(queuedMillis, 1_000);
  }

  private boolean servesAfter(long queuedMillis, long timeoutMillis) {
    return shedding.admit(
        MILLISECONDS.toNanos(queuedMillis), MILLISECONDS.toNanos(timeoutMillis - queuedMillis));
  }

  @Test
  void aBurstThatFinishesInTimeSeesNoRefusal() {
    assertThat(servesAfter(500)).isTrue();
    assertThat(servesAfter(999)).isTrue();
  }

  @Test
  void afterAnExpiryOnlyCallsWithHalfOfTheirTimeAreServed() {
    assertThat(servesAfter(1_000)).isFalse();

    assertThat(servesAfter(499)).isTrue();
    assertThat(servesAfter(500)).isFalse();
  }

  @Test
  void sheddingLastsUntilNoCallWasLateForASecond() {
    servesAfter(1_000);
    for (int i = 0; i < 10; i++) {
      nowNanos += Shedding.CALM_NANOS - 1;
      assertThat(servesAfter(600)).isFalse();
    }

    nowNanos += Shedding.CALM_NANOS;

    assertThat(servesAfter(600)).isTrue();
  }

  @Test
  void aTinyDeadlineStartsNoShedding() {
    assertThat(shedding.admit(Shedding.MIN_QUEUED_NANOS - 1, -1)).isTrue();

    assertThat(servesAfter(900)).isTrue();
  }

  @Test
  void aShortDeadlineGetsNoCallWithALongerOneRefused() {
    assertThat(servesAfter(5_200)).isFalse();

    assertThat(servesAfter(5_200, 10_000)).isTrue();
    assertThat(servesAfter(1_000, 1_251)).isTrue();
    assertThat(servesAfter(1_000, 1_250)).isFalse();
  }

  @Test
  void theLongestExpiredTimeoutCountsUntilOnlyShortOnesAreLate() {
    servesAfter(10_000, 10_000);
    servesAfter(1_000);
    assertThat(servesAfter(5_200, 10_000)).isFalse();

    for (int i = 0; i < 2; i++) {
      nowNanos += Shedding.CALM_NANOS / 2;
      assertThat(servesAfter(1_000)).isFalse();
    }

    assertThat(servesAfter(5_200, 10_000)).isTrue();
  }
}

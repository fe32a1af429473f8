package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class DialPaceTest {
  private static final long MILLI = 1_000_000;

  private final DialPace pace = new DialPace(new SplittableRandom(1), 0);
  private long now;

  /** Dials as often as the pace allows, while the endpoint is in trouble. */
  private int dialsWithin(long millis) {
    int dials = 0;
    for (long end = now + millis * MILLI; now < end; now += MILLI) {
      pace.onTrouble(now);
      if (now >= pace.nextNanos()) {
        pace.onDial(now);
        dials++;
      }
    }
    return dials;
  }

  @Test
  void firstConnectionsAreQuickAndLaterOnesRare() {
    assertThat(dialsWithin(2_000)).isBetween(4, 5);
    assertThat(dialsWithin(30_000)).isBetween(3, 5);
    assertThat(dialsWithin(1_600_000)).isBetween(100, 200);
  }

  @Test
  void nextFaultBeginsQuicklyAgain() {
    dialsWithin(60_000);
    now += 5_000 * MILLI;

    assertThat(dialsWithin(2_000)).isBetween(4, 5);
  }

  @Test
  void shortRecoveryKeepsThePace() {
    dialsWithin(60_000);
    now += 4_000 * MILLI;

    assertThat(dialsWithin(2_000)).isLessThanOrEqualTo(1);
  }
}

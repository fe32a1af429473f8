package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProcessPausesTest {
  private static final long MILLI = 1_000_000;

  private final ProcessPauses pauses = new ProcessPauses();

  /** A long time between two turns is no pause if the loop wakes on time. */
  @Test
  void countsOnlyTimeInWhichATurnWasDue() {
    turns(0);
    pauses.nextTurnIsDue(3_000 * MILLI);
    turns(3_050);
    assertThat(pauses.pausedNanos()).isZero();

    pauses.nextTurnIsDue(3_100 * MILLI);
    turns(8_000, 8_010);

    assertThat(pauses.pausedNanos()).isEqualTo(4_900 * MILLI);

    pauses.nextTurnIsDue(3_100 * MILLI); // the timer that has not fired yet
    turns(8_020);
    assertThat(pauses.pausedNanos()).as("counted once").isEqualTo(4_900 * MILLI);
  }

  private void turns(long... millis) {
    for (long each : millis) {
      pauses.onTurn(each * MILLI);
    }
  }
}

package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProcessPausesTest {
  private static final long MILLI = 1_000_000;

  private final ProcessPauses pauses = new ProcessPauses();

  @Test
  void withoutPausesTheStateIsAsFreshAsTheMessages() {
    turns(1_000, 1_050, 1_100);

    assertThat(pauses.certain(1_100 * MILLI)).isEqualTo(1_100 * MILLI);
  }

  @Test
  void messagesRightAfterAPauseMayBeFromBeforeIt() {
    turns(1_000, 1_050, 5_000, 5_010);

    assertThat(pauses.certain(5_000 * MILLI)).isEqualTo(1_050 * MILLI);
    assertThat(pauses.certain(5_010 * MILLI)).isEqualTo(1_050 * MILLI);
    assertThat(pauses.certain(1_000 * MILLI)).isEqualTo(1_000 * MILLI);
  }

  @Test
  void laterMessagesAreFresh() {
    turns(1_000, 1_050, 5_000, 5_050);

    assertThat(pauses.certain(5_050 * MILLI)).isEqualTo(5_050 * MILLI);
  }

  @Test
  void twoConsecutivePausesCountAsOne() {
    turns(1_000, 1_050, 5_000, 5_010, 7_000);

    assertThat(pauses.certain(7_000 * MILLI)).isEqualTo(1_050 * MILLI);
  }

  /** The state has been fresh after the first pause at the latest. */
  @Test
  void anEarlierPauseIsRememberedDuringTheNext() {
    turns(1_000, 1_050, 5_000, 5_010, 5_050, 9_000);

    assertThat(pauses.certain(5_010 * MILLI)).isEqualTo(1_050 * MILLI);
    assertThat(pauses.certain(5_030 * MILLI)).isEqualTo(5_030 * MILLI);
    assertThat(pauses.certain(9_000 * MILLI)).isEqualTo(5_050 * MILLI);
  }

  @Test
  void mergingPausesNeverMakesTheStateFresher() {
    turns(0, 50);
    for (long i = 1; i <= 100; i++) {
      turns(1_000 * i, 1_000 * i + 50);
    }

    for (long i = 1; i <= 100; i++) {
      assertThat(pauses.certain(1_000 * i * MILLI)).isLessThanOrEqualTo((1_000 * i - 950) * MILLI);
    }
    assertThat(pauses.certain(100_000 * MILLI)).isEqualTo(99_050 * MILLI);
  }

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

package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RecentClientsTest {
  private static final long MAX_BYTES = 100_000;
  private static final ClientName APP = new ClientName("app", "host", "agent");

  private final TestLoop loop = new TestLoop();
  private final RecentClients recent = new RecentClients(loop, MAX_BYTES);

  @Test
  void fullTablesForgetTheOldestAndSayHowFarTheyReach() {
    for (int i = 1; i <= 100_000; i++) {
      loop.elapsedNanos = i;
      recent.renewed(APP, 1, i, loop.nowNanos());
      recent.refused(new ClientName("", "host" + i, "a".repeat(100)), "OVERLOADED");
      assertThat(recent.heapBytes()).isLessThan(MAX_BYTES + 2_000);
    }

    long oldest = 100_000 - recent.windowNanos();
    assertThat(recent.windowNanos()).isBetween(90L, 200L);
    assertThat(recent.lastRenewal(oldest + 1)).isNotNull();
    assertThat(recent.lastRenewal(oldest - 1)).isNull();
    assertThat(recent.entries()).hasSizeBetween(90, 200);
  }

  @Test
  void renewingTheSameLeaseTakesNoMoreMemory() {
    recent.renewed(APP, 1, 7, loop.nowNanos());
    long once = recent.heapBytes();

    recent.renewed(APP, 2, 7, loop.nowNanos());

    assertThat(recent.heapBytes()).isEqualTo(once).isPositive();
    assertThat(recent.lastRenewal(7)).extracting(RecentClients.Renewal::port).isEqualTo(2);
  }

  @Test
  void aClientThatHasLeftIsForgottenAfterTwoPeriods() {
    recent.renewed(APP, 1, 7, loop.nowNanos());

    loop.elapsedNanos = RecentClients.PERIOD_NANOS;
    assertThat(recent.entries()).hasSize(1);
    assertThat(recent.lastRenewal(7)).isNotNull();

    loop.elapsedNanos = 2 * RecentClients.PERIOD_NANOS;
    assertThat(recent.entries()).isEmpty();
    assertThat(recent.windowNanos()).isEqualTo(RecentClients.PERIOD_NANOS);
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.server.HeapRelease.BURST_FACTOR;
import static raftkv.server.HeapRelease.FUTILE_COLLECTIONS;
import static raftkv.server.HeapRelease.QUIET_COLLECTIONS;

import org.junit.jupiter.api.Test;

class HeapReleaseTest {
  private HeapRelease release = new HeapRelease(16L << 20);
  private long collections;
  private long stateMib = 100;
  private long allocatedMib;

  /** What the node allocates between two checks. */
  private long loadMib;

  @Test
  void waitsUntilTheNodeIsQuiet() {
    assertThat(check(QUIET_COLLECTIONS + 1, 400, 300)).isFalse();
    assertThat(check(QUIET_COLLECTIONS, 400, 300)).isTrue();
  }

  @Test
  void continuesWhileCollectionsFreeMemory() {
    check(0, 400, 300);

    assertThat(check(2, 400, 250)).isTrue();
    assertThat(check(2, 360, 250)).isTrue();
    assertThat(check(FUTILE_COLLECTIONS - 1, 360, 249)).isTrue();
    assertThat(check(1, 360, 249)).isFalse();
  }

  @Test
  void waitsForALongMarkingCycle() {
    check(0, 4_000, 3_000);
    check(1, 4_000, 3_000);

    for (int i = 0; i < 100; i++) {
      assertThat(check(0, 4_000, 3_000)).isTrue();
    }
  }

  @Test
  void leavesAnIdleNodeAloneAfterOneRelease() {
    settleAt(200);

    for (int i = 0; i < 100; i++) {
      assertThat(check(1, 200, 150)).isFalse();
    }
  }

  @Test
  void startsAgainWhenTheHeapHasGrownByAQuarter() {
    settleAt(200);

    assertThat(check(0, 250, 150)).isFalse();
    assertThat(check(0, 254, 150)).isTrue();
  }

  @Test
  void ignoresAFewMoreRegionsInASmallHeap() {
    settleAt(32);

    assertThat(check(0, 44, 24)).isFalse();
    assertThat(check(0, 48, 24)).isTrue();
  }

  @Test
  void startsAgainOnceWhenTheStateHasShrunkByAnEighthOfTheHeap() {
    settleAt(200);
    stateMib = 120;
    check(0, 200, 150);

    stateMib = 95;
    assertThat(check(0, 200, 150)).isFalse();
    stateMib = 94;
    assertThat(check(0, 200, 150)).isTrue();
    finishAt(200);
    assertThat(check(0, 200, 150)).isFalse();
  }

  @Test
  void leavesAHeapAloneThatSteadyLoadHasGrown() {
    settleAt(32);

    for (int i = 0; i < 100; i++) {
      loadMib = i % 2 == 0 ? 50 : 50 * BURST_FACTOR - 1;
      assertThat(check(1, 200 + 10 * i, 100)).isFalse();
    }
  }

  @Test
  void releasesOnceAfterABurstAmidSteadyLoad() {
    loadMib = 50 * BURST_FACTOR;
    assertThat(check(2, 400, 300)).isFalse();

    loadMib = 50;
    settleAt(64);
    assertThat(check(1, 200, 100)).isFalse();
  }

  @Test
  void aReleaseThatLoadInterruptsIsRepeated() {
    check(0, 400, 300);

    assertThat(check(50, 400, 300)).isFalse();
    assertThat(check(0, 400, 300)).isTrue();
  }

  @Test
  void leavesAFixedHeapAlone() {
    release = new HeapRelease(400L << 20);

    assertThat(check(0, 400, 300)).isFalse();
    stateMib = 0;
    assertThat(check(0, 400, 300)).isFalse();
  }

  private void settleAt(long committedMib) {
    assertThat(check(0, committedMib, committedMib * 3 / 4)).isTrue();
    finishAt(committedMib);
  }

  private void finishAt(long committedMib) {
    assertThat(check(FUTILE_COLLECTIONS - 1, committedMib, committedMib * 3 / 4)).isTrue();
    assertThat(check(1, committedMib, committedMib * 3 / 4)).isFalse();
  }

  private boolean check(int newCollections, long committedMib, long usedMib) {
    collections += newCollections;
    allocatedMib += loadMib;
    return release.check(
        new HeapRelease.Sample(
            collections, allocatedMib << 20, committedMib << 20, usedMib << 20, stateMib << 20));
  }
}

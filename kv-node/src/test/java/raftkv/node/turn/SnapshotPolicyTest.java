package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.MemoryPlan;

class SnapshotPolicyTest {
  private static final long MIB = 1L << 20;

  /** Otherwise the writes would wait for a snapshot, and the snapshot for more log. */
  @ParameterizedTest
  @ValueSource(longs = {40, 128, 256, 512, 1_024, 4_096, 64_000})
  void everySnapshotIsDueBeforeWritesAreRefused(long heapMib) {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(heapMib * MIB);

    for (int percent = 0; percent <= 100; percent++) {
      long state = heapMib * MIB / 100 * percent;
      for (int rank = 0; rank < 7; rank++) {
        for (long last : new long[] {0, 100 * MIB, 10_000 * MIB}) {
          assertThat(new LegacySchedule(policy, last, rank, state).dueBytes())
              .isPositive()
              .isLessThan(new LegacySchedule(policy, 0, 0, state).overloadBytes());
          assertThat(new LegacySchedule(policy, last, rank, state).lateBytes())
              .isLessThanOrEqualTo(new LegacySchedule(policy, 0, 0, state).overloadBytes());
        }
      }
    }
  }

  /**
   * The heap must hold the state, the log, entries that a snapshot still needs, and a quarter for
   * everything else.
   */
  @ParameterizedTest
  @ValueSource(longs = {40, 128, 512, 4_096, 64_000})
  void stateAndLogFitInThreeQuartersOfTheHeapUntilTheStateIsFull(long heapMib) {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(heapMib * MIB);

    for (int percent = 0; percent <= 100; percent++) {
      long state = heapMib * MIB / 100 * percent;
      boolean full = state > MemoryPlan.index(heapMib * MIB);
      assertThat(full).as("%d %%", percent).isEqualTo(percent >= 63);
      if (!full) {
        assertThat(state + 2 * new LegacySchedule(policy, 0, 0, state).overloadBytes())
            .isLessThanOrEqualTo(heapMib * MIB / 4 * 3);
      }
    }
    assertThat(new LegacySchedule(policy, 0, 0, 0).overloadBytes())
        .isLessThanOrEqualTo(Math.min(512, heapMib / 4) * MIB);
  }

  /**
   * A batch takes one or two sectors. That is at most four times the size of a small put, unless
   * the log is often idle.
   */
  @ParameterizedTest
  @ValueSource(longs = {40, 512, 4_096, 64_000})
  void filesMakeASnapshotDueAtFourTimesTheLogSize(long heapMib) {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(heapMib * MIB);

    for (long last : new long[] {0, 100 * MIB, 10_000 * MIB}) {
      long first = new LegacySchedule(policy, last, 0, 0).dueFileBytes();
      assertThat(first)
          .isGreaterThanOrEqualTo(512 * MIB)
          .isGreaterThanOrEqualTo(4 * new LegacySchedule(policy, last, 0, 0).dueBytes())
          .isLessThanOrEqualTo(1_024 * MIB);
      for (int rank = 1; rank < 7; rank++) {
        assertThat(new LegacySchedule(policy, last, rank, 0).dueFileBytes())
            .isEqualTo(first + rank * (first / 8));
      }
    }
    assertThat(SnapshotPolicy.keptFileBytes(32 * MIB)).isEqualTo(128 * MIB);
    assertThat(SnapshotPolicy.keptFileBytes(Long.MAX_VALUE)).isPositive();
  }

  /** A full store takes 12.5/16 of the heap. */
  @ParameterizedTest
  @CsvSource({
    "128, 64, 32",
    "128, 92, 8",
    "128, 96, 4",
    "128, 100, 2",
    "160, 125, 4",
    "256, 200, 16",
    "1024, 800, 64"
  })
  void checkpointLeavesRoomForTheJvmInASmallHeap(long heapMib, long stateMib, long pinnedMib) {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(heapMib * MIB);

    assertThat(policy.captureBytes(stateMib * MIB)).isEqualTo(pinnedMib * MIB);
  }

  @ParameterizedTest
  @ValueSource(longs = {2_048, 64_000})
  void emptyStoreOnALargeHeapHasTheDefaults(long heapMib) {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(heapMib * MIB);

    assertThat(new LegacySchedule(policy, 0, 0, 0).overloadBytes()).isEqualTo(512 * MIB);
    assertThat(new LegacySchedule(policy, 0, 0, 0).dueBytes()).isEqualTo(64 * MIB);
    assertThat(new LegacySchedule(policy, 10_000 * MIB, 0, 0).dueBytes()).isEqualTo(256 * MIB);
  }
}

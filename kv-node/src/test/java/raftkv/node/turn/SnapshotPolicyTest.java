package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SnapshotPolicyTest {
  private static final long MIB = 1L << 20;

  @Test
  void keptFilesMayBeFourTimesAsLargeAsTheirEntries() {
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
}

package raftkv.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sizes are in MiB, with segments and value files of 16, and a margin of 32. */
final class DiskBudgetTest {
  /** The file system and the node's own log file take space that no estimate covers. */
  @Test
  void copiesLeaveAMarginBesideTheCheckpoint() {
    long file = 16 << 20;
    DiskBudget disk = new DiskBudget(file + 60_000, 0, 60_000, 60_000, file, file);

    assertThat(disk.copyBytes()).isEqualTo(15 << 20);
    assertThat(disk.maxCopyBytes()).isEqualTo(15 << 20);
  }

  private static DiskBudget budget(long free, long checkpoint, long stored) {
    return new DiskBudget(free, 32, checkpoint, stored, 16, 16);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 32", "100, 100, 132", "100, 60, 172", "100, 0, 232", "10, 100, 42"})
  void theReserveFollowsThePresentState(long checkpoint, long stored, long reserved) {
    assertThat(budget(0, checkpoint, stored).reservedBytes()).isEqualTo(reserved);
  }

  @ParameterizedTest
  @CsvSource({"256, 64", "1024, 256", "2896, 724", "4096, 724", "1000000, 724"})
  void theMarginIsAtMostAQuarterOfTheVolume(long volume, long margin) {
    assertThat(DiskBudget.margin(volume, 1_000, 210, 16)).isEqualTo(margin);
  }

  @ParameterizedTest
  @CsvSource({"0, 64", "100, 164", "659, 723", "660, 724", "5000, 724"})
  void theMarginGrowsWithTheData(long data, long margin) {
    assertThat(DiskBudget.margin(8_192, data, 210, 16)).isEqualTo(margin);
  }

  @ParameterizedTest
  @CsvSource({
    // free, tight, short, a segment, a checkpoint
    "196, false, false, true,  true",
    "195, true,  false, true,  true",
    "164, true,  false, true,  true",
    "163, true,  true,  true,  true",
    "116, true,  true,  true,  true",
    "115, true,  true,  false, true",
    "100, true,  true,  false, true",
    " 99, true,  true,  false, false"
  })
  void aFillingDiskGivesUpTheCheckpointLast(
      long free, boolean tight, boolean isShort, boolean segment, boolean checkpoint) {
    DiskBudget disk = budget(free, 100, 100);

    assertThat(disk.isTight()).isEqualTo(tight);
    assertThat(disk.keepsOlderCheckpoint(100)).isEqualTo(!tight);
    assertThat(disk.isShort()).isEqualTo(isShort);
    assertThat(disk.admitsSegment()).isEqualTo(segment);
    assertThat(disk.admitsCheckpoint()).isEqualTo(checkpoint);
  }

  @ParameterizedTest
  @CsvSource({"1788, 4000", "797, 36", "788, 32", "0, 32"})
  void historyShrinksToTwoSegments(long free, long history) {
    assertThat(budget(free, 100, 100).historyBytes()).isEqualTo(history);
  }

  @ParameterizedTest
  @CsvSource({
    // free, droppable log, full, a checkpoint is wanted
    "196, 500, false, false",
    "195,  50, false, true",
    "195,  49, false, false",
    "140,  16, true,  true",
    "140,   0, true,  false"
  })
  void aTightDiskCheckpointsEarly(long free, long droppable, boolean full, boolean wanted) {
    assertThat(budget(free, 100, 100).wantsShorterLog(droppable, full)).isEqualTo(wanted);
  }

  @ParameterizedTest
  @CsvSource({"1000, 148, false", "1000, 149, true", "50, 11, false", "50, 12, true"})
  void aCheckpointShrinksWithItsState(long free, long stored, boolean wanted) {
    assertThat(budget(free, 10, stored).wantsSmallerCheckpoint()).isEqualTo(wanted);
  }

  @ParameterizedTest
  @CsvSource({"120, 0, 0", "121, 0, 1", "500, 380, 0", "500, 300, 80"})
  void aSnapshotMayUseTheReserve(long stream, long reusable, long missing) {
    assertThat(budget(120, 100, 100).missingForSnapshot(stream, reusable)).isEqualTo(missing);
  }

  @Test
  void anUnlimitedDiskDoesNotOverflow() {
    assertThat(budget(Long.MAX_VALUE, 0, 0).historyBytes()).isGreaterThan(1L << 50);
  }
}

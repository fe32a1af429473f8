package raftkv.ports;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sizes are in MiB, with segments and value files of 16. */
final class DiskBudgetTest {
  /** The file system and the node's own log file take space that no estimate covers. */
  @Test
  void copiesLeaveAMarginBesideTheCheckpoint() {
    long file = 16 << 20;
    DiskBudget disk = new DiskBudget(file + 60_000, 60_000, 60_000, file, file);

    assertThat(disk.copyBytes()).isEqualTo(15 << 20);
    assertThat(disk.maxCopyBytes()).isEqualTo(15 << 20);
  }

  private static DiskBudget budget(long free, long checkpoint, long stored) {
    return new DiskBudget(free, checkpoint, stored, 16, 16);
  }

  @ParameterizedTest
  @CsvSource({"0, 0, 32", "100, 100, 132", "100, 60, 172", "100, 0, 232", "10, 100, 42"})
  void theReserveFollowsThePresentState(long checkpoint, long stored, long reserved) {
    assertThat(budget(0, checkpoint, stored).reservedBytes()).isEqualTo(reserved);
  }

  @ParameterizedTest
  @CsvSource({
    // free, tight, short, a spare segment, the last one, the last one after a start, a checkpoint
    "196, false, false, true,  true,  true,  true",
    "195, true,  false, true,  true,  true,  true",
    "164, true,  false, true,  true,  true,  true",
    "163, true,  true,  true,  true,  true,  true",
    "148, true,  true,  true,  true,  true,  true",
    "147, true,  true,  false, true,  true,  true",
    "132, true,  true,  false, true,  true,  true",
    "131, true,  true,  false, false, true,  true",
    "116, true,  true,  false, false, true,  true",
    "115, true,  true,  false, false, false, true",
    "100, true,  true,  false, false, false, true",
    " 99, true,  true,  false, false, false, false"
  })
  void aFillingDiskGivesUpTheCheckpointLast(
      long free,
      boolean tight,
      boolean isShort,
      boolean spare,
      boolean last,
      boolean afterStart,
      boolean checkpoint) {
    DiskBudget disk = budget(free, 100, 100);

    assertThat(disk.isTight()).isEqualTo(tight);
    assertThat(disk.keepsOlderCheckpoint(100)).isEqualTo(!tight);
    assertThat(disk.isShort()).isEqualTo(isShort);
    assertThat(disk.admitsSegment(true, false)).isEqualTo(spare);
    assertThat(disk.admitsSegment(false, false)).isEqualTo(last);
    assertThat(disk.admitsSegment(false, true)).isEqualTo(afterStart);
    assertThat(disk.admitsCheckpoint()).isEqualTo(checkpoint);
  }

  @ParameterizedTest
  @CsvSource({
    // free, the history's part of a checkpoint of 100, history
    "1788, 30, 4000",
    " 797, 30, 36",
    " 788, 30, 32",
    " 100, 30, 32",
    "  99, 30, 0",
    "  70, 30, 0",
    "  69, 30, 32",
    "  99, 33, 32"
  })
  void historyGoesBelowItsFloorOnlyIfThatLetsACheckpointFit(long free, long part, long history) {
    assertThat(budget(free, 100, 100).historyBytes(part)).isEqualTo(history);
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
    assertThat(budget(Long.MAX_VALUE, 0, 0).historyBytes(0)).isGreaterThan(1L << 50);
  }
}

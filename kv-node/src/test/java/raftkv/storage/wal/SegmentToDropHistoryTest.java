package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.write;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.ports.DiskBudget;
import raftkv.ports.LogCapacity;
import raftkv.storage.MemoryDisk;

/** A large delete has enlarged the checkpoint just when the log entered its last segment. */
final class SegmentToDropHistoryTest {
  private static final WalConfig CONFIG = WalFixture.MEDIUM;
  private static final long WITHOUT_HISTORY = 1_000;
  private static final int LAST_INDEX = 42;

  private final MemoryDisk disk = new MemoryDisk();
  private final WalFixture node = new WalFixture(disk, CONFIG);

  /** Enough for a segment, a value file and a checkpoint without history. */
  private long enough;

  @BeforeEach
  void enterTheLastSegment() {
    node.run();
    disk.freeSpace(0);
    node.appendAndRun(write(1, term(1), entries(1, 21, 1, 3000), 0));
    node.appendAndRun(write(2, term(1), entries(22, 21, 1, 3000), 0));
    DiskBudget budget = node.directory.values().space().last();
    long file = Math.max(budget.segmentBytes(), budget.fileBytes());
    enough = budget.segmentBytes() + file + WITHOUT_HISTORY;
  }

  @Test
  void isPreparedIfNoCheckpointFits() {
    assertThat(roomWith(enough - 1, enough + 1)).isEqualTo(LogCapacity.NONE);
    assertThat(roomWith(enough, enough + 1)).isEqualTo(LogCapacity.RESERVE);
  }

  @Test
  void isPreparedOnceACheckpointHasReturnedTheOlderSegmentsInVain() {
    assertThat(roomWith(enough, enough)).isEqualTo(LogCapacity.NONE);

    disk.freeSpace(0);
    node.wal.compact(LAST_INDEX);
    node.run();

    assertThat(roomWith(enough, enough)).isEqualTo(LogCapacity.RESERVE);
  }

  @Test
  void isTheOnlyOne() {
    long plenty = enough + 4L * CONFIG.segmentSizeBytes();

    assertThat(roomWith(plenty, 2 * plenty)).isEqualTo(LogCapacity.RESERVE);
    assertThat(node.wal.room(CONFIG.segmentSizeBytes())).isEqualTo(LogCapacity.NONE);
  }

  private LogCapacity roomWith(long freeBytes, long checkpointBytes) {
    node.directory.values().space().setCheckpointBytes(checkpointBytes, WITHOUT_HISTORY);
    disk.freeSpace(freeBytes);
    node.pass(CONFIG.retryNanos());
    return node.wal.room(0);
  }
}

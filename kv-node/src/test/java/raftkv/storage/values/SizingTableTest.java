package raftkv.storage.values;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.DiskBudget;
import raftkv.ports.LogStore;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Bytes;
import raftkv.state.KvStateMachine;
import raftkv.state.image.StateFormat;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.store.Footprint;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.storage.wal.WalConfig;

/** Checks the table in docs/sizing.md against the code that budgets the heap and the disk. */
final class SizingTableTest {
  private static final int KEY_BYTES = 50;
  private static final long HISTORY_SECONDS = 600;
  private static final long SMALLEST_HEAP = 512L << 20;
  private static final long NODE_LOG_BYTES = 80_000_000;
  private static final long GB = 1_000_000_000;

  /** From 4 GiB on, every way of deleting frees a full disk. */
  private static final long SMALLEST_DISK = 5 * GB;

  private static final long FILE_BYTES = WalConfig.DEFAULT.segmentSizeBytes();

  /** Of five members, this one waits longest before it writes a checkpoint. */
  private static final int LAST_RANK = 3;

  /** A workload, and what the table recommends for it. */
  record Row(long keys, long writesPerSecond, int valueBytes, long heap, long disk) {
    private KvEntry entry() {
      return KvEntry.of(
          Bytes.wrap(new byte[KEY_BYTES]),
          KvValue.bytes(new byte[valueBytes]),
          new KvEntry.Versions(2, 2, 1));
    }

    private History oneUpdate() {
      History history = History.beginningAt(2, Long.MAX_VALUE, new HashSum());
      history.add(new History.Change(3, entry(), entry()));
      return history;
    }

    private long indexBytes() {
      return keys * Footprint.indexBytes(entry());
    }

    /** A quiet cluster keeps more than ten minutes. */
    private long changes(long heapBytes) {
      long alwaysKept = MemoryPlan.minHistory(heapBytes) / oneUpdate().sizeBytes();
      return Math.max(writesPerSecond * HISTORY_SECONDS, alwaysKept);
    }

    private long historyHeap(long heapBytes) {
      return changes(heapBytes) * oneUpdate().heapBytes();
    }

    /** The keys can grow by a quarter, and no history is dropped for lack of memory. */
    boolean fitsHeap(long heapBytes) {
      return indexBytes() / 4 * 5 <= MemoryPlan.index(heapBytes)
          && historyHeap(heapBytes) <= MemoryPlan.history(heapBytes, indexBytes());
    }

    /** No history is dropped for lack of space, even when all files are at their largest. */
    boolean fitsDisk(long diskBytes) {
      long checkpoint =
          StateFormat.estimateBytes(indexBytes() + historyHeap(heap), keys, changes(heap));
      long wal = 2 * SnapshotPolicy.DEFAULT.checkpointFileBytes(checkpoint, LAST_RANK);
      long free = diskBytes - 2 * checkpoint - wal - valueFileBytes() - NODE_LOG_BYTES;
      KvStateMachine state = KvStateMachine.empty();
      long sessions = state.maxSessionBytes() + ModelLimits.withHistory(0).maxLargeAnswerBytes();
      long margin =
          DiskBudget.margin(diskBytes, checkpoint + liveValueBytes(), sessions, FILE_BYTES);
      DiskBudget budget =
          new DiskBudget(free, margin, checkpoint, checkpoint, FILE_BYTES, FILE_BYTES);
      return !budget.isTight() && budget.historyBytes() >= changes(heap) * oneUpdate().sizeBytes();
    }

    private long liveValueBytes() {
      return valueBytes < LogStore.LOCATED_BYTES ? 0 : (keys + changes(heap)) * valueBytes;
    }

    /** The size at which the node reclaims space without waiting for the next checkpoint. */
    private long valueFileBytes() {
      long live = liveValueBytes();
      if (live == 0) {
        return 0;
      }
      DiskBudget ample = new DiskBudget(Long.MAX_VALUE, 0, 0, 0, FILE_BYTES, FILE_BYTES);
      long size = live;
      while (!ReclaimPolicy.hasExcess(ample, size, live, false)) {
        size += FILE_BYTES;
      }
      return size;
    }
  }

  static List<Row> rows() throws IOException {
    List<String> lines =
        Files.readAllLines(Path.of("../docs/sizing.md")).stream()
            .dropWhile(line -> !line.startsWith("| Keys | Writes/s |"))
            .takeWhile(line -> line.startsWith("|"))
            .toList();
    assertThat(lines.get(0)).containsSubsequence("256-byte", "256-byte", "4 KiB", "4 KiB");
    List<Row> rows = new ArrayList<>();
    for (String line : lines.subList(2, lines.size())) {
      String[] cells = line.replaceAll("[ ,`]", "").split("\\|", -1);
      long keys = Long.parseLong(cells[1]);
      long rate = Long.parseLong(cells[2]);
      rows.add(new Row(keys, rate, 256, bytes(cells[3]), bytes(cells[4])));
      rows.add(new Row(keys, rate, 4096, bytes(cells[5]), bytes(cells[6])));
    }
    return rows;
  }

  private static long bytes(String size) {
    long number = Long.parseLong(size.replaceAll("\\D", ""));
    return size.endsWith("GB") ? number * GB : number << (size.endsWith("g") ? 30 : 20);
  }

  @ParameterizedTest
  @MethodSource("rows")
  void heapSufficesAndHalfOfItDoesNot(Row row) {
    assertThat(row.fitsHeap(row.heap())).isTrue();
    assertThat(row.heap() > SMALLEST_HEAP && row.fitsHeap(row.heap() / 2)).isFalse();
  }

  @ParameterizedTest
  @MethodSource("rows")
  void diskIsRoundedUpToTheNextGigabyte(Row row) {
    assertThat(row.fitsDisk(row.disk())).isTrue();
    assertThat(row.disk()).isGreaterThanOrEqualTo(SMALLEST_DISK);
    assertThat(row.disk() > SMALLEST_DISK && row.fitsDisk(row.disk() - GB)).isFalse();
  }
}

package raftkv.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.LogFragments;
import raftkv.ports.SnapshotFile;
import raftkv.raft.Check;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.state.KvStateMachine;
import raftkv.storage.NodeFiles.Shape;
import raftkv.storage.snapshot.SnapshotRecovery;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.WalConfig;

/**
 * Flips bits in files of the size that a server writes: in every byte of the identity, and at
 * random places (with a fixed seed) of log and snapshot. The files are read as a start reads them;
 * in some cases the whole node starts. A flip must be harmless, or be reported with file and
 * offset. In the latter case the start is refused, or uses the older snapshot, or what it considers
 * intact is what was written. It never leads to another state (safety rules 6.1, 8.4). {@link
 * StartDamageTest} flips every byte of small files.
 */
@Tag("long")
final class FullSizeFlipsTest {
  private static final long SEED = 20_260_613;

  /** One in this many flips starts the whole node, and one examines what is intact of the log. */
  private static final int WHOLE_STARTS = 501;

  private static final int EXAMINED = 100;

  private static final SortedMap<String, byte[]> FILES = new TreeMap<>();
  private static String newest = "";
  private static String older = "";
  private static List<Object> facts = List.of();
  private static RecoveredLog log;
  private static List<LogEntry> entries;

  /** The bytes of the segment, without the zeros at its end. */
  private static int writtenBytes;

  private static final String SEGMENT = "segment-0000000001.wal";

  /** One in this many flips is in the log, the others are in the newest snapshot. */
  private static final int IN_LOG = 10;

  private final AtomicInteger harmless = new AtomicInteger();
  private final AtomicInteger restorable = new AtomicInteger();
  private final AtomicInteger refused = new AtomicInteger();

  @BeforeAll
  static void writeTheFiles() throws IOException {
    MemoryDisk disk = new MemoryDisk();
    NodeFiles.write(disk, Shape.FULL);
    MemoryDisk left = disk.crash(PowerCutOutcome.none());
    for (String name : left.list()) {
      FILES.put(name, left.contents(name));
      if (name.endsWith(".snap")) {
        older = newest;
        newest = name;
      }
    }
    facts = NodeFiles.start(intact(), WalConfig.DEFAULT).facts();
    log = recover(intact());
    entries = log.entries().toList();
    writtenBytes = writtenBytes(Check.present(FILES.get(SEGMENT), "there is a segment"));
  }

  private static OverlayDisk intact() {
    return flipped(FILES, "", 0, 0);
  }

  private static OverlayDisk flipped(
      SortedMap<String, byte[]> files, String name, int at, int mask) {
    return new OverlayDisk(new FlippedDisk(files, name, at, mask));
  }

  @Test
  void theFilesHaveTheSizeOfAServers() {
    assertThat(FILES.get(SEGMENT)).hasSize(16 << 20);
    assertThat(writtenBytes).isGreaterThan(12 << 20);
    assertThat(FILES.get(newest)).hasSizeGreaterThan(32 * (64 << 10));
  }

  @Test
  void thousandsOfFlipsAreHarmlessOrReported() {
    flip(Boolean.getBoolean("exhaustive") ? 10_000 : 3_000);
  }

  private void flip(int flips) {
    long begin = System.nanoTime();
    for (int at = 0; at < FILES.get("identity").length; at++) {
      start("identity", at, 1 << at % 8);
    }
    int places = flips - FILES.get("identity").length;
    IntStream.range(0, places).parallel().forEach(this::flipPlace);

    System.out.printf(
        "flips in full-size files: %d; %d harmless, %d restorable, %d refused; %.1f s%n",
        flips, harmless.get(), restorable.get(), refused.get(), (System.nanoTime() - begin) / 1e9);
    assertThat(harmless.get() + restorable.get() + refused.get()).isEqualTo(flips);
    assertThat(restorable.get()).isGreaterThan(flips * 9 / 10);
  }

  private void flipPlace(int number) {
    SplittableRandom random = new SplittableRandom(SEED + number);
    boolean inLog = number % IN_LOG == 0;
    String name = inLog ? SEGMENT : newest;
    int at = random.nextInt(inLog ? writtenBytes : FILES.get(newest).length);
    int mask = 1 << random.nextInt(8);
    if (number % WHOLE_STARTS == 0) {
      start(name, at, mask);
    } else if (inLog) {
      readLog(at, mask, number % EXAMINED == 0);
    } else {
      readSnapshot(at, mask);
    }
  }

  private static int writtenBytes(byte[] file) {
    int end = file.length;
    while (end > 0 && file[end - 1] == 0) {
      end--;
    }
    return end;
  }

  private void start(String name, int at, int mask) {
    try {
      NodeFiles.Start start = NodeFiles.start(flipped(FILES, name, at, mask), WalConfig.DEFAULT);
      assertThat(start.facts()).as("%s %d", name, at).isEqualTo(facts);
      List<String> told = new ArrayList<>(start.warnings());
      told.removeIf(line -> !line.contains("is damaged"));
      assertThat(told).allMatch(line -> line.contains(name) && line.contains("offset"));
      restorable.addAndGet(told.size());
      harmless.addAndGet(1 - told.size());
    } catch (StorageFailure failure) {
      onFailure(failure, name, at);
    }
  }

  private void readSnapshot(int at, int mask) {
    SortedMap<String, byte[]> files = new TreeMap<>(FILES);
    files.remove(older);
    List<String> warnings = new ArrayList<>();
    KvStateMachine machine = KvStateMachine.empty();
    DataDirectory directory =
        DataDirectory.open(flipped(files, newest, at, mask), NodeFiles.NODE, warnings::add);
    SnapshotFile found =
        SnapshotRecovery.recover(directory, NodeFiles.readers(machine), warnings::add).newest();
    assertThat(found).as("%s %d", newest, at).isNull();
    assertThat(warnings).singleElement().asString().contains("disk/" + newest, "at offset");
    restorable.incrementAndGet();
  }

  private void readLog(int at, int mask, boolean examined) {
    OverlayDisk disk = flipped(FILES, SEGMENT, at, mask);
    try {
      RecoveredLog found = recover(disk);
      String where = SEGMENT + " " + at;
      assertThat(found.hardState()).as(where).isEqualTo(log.hardState());
      assertThat(found.base()).as(where).isEqualTo(log.base());
      assertThat(found.entries().toList().equals(entries)).as(where).isTrue();
      harmless.incrementAndGet();
    } catch (StorageFailure failure) {
      onFailure(failure, SEGMENT, at);
      if (examined && failure.exitCode() == ExitCode.DAMAGED) {
        examine(disk, SEGMENT + " " + at);
      }
    }
  }

  private static RecoveredLog recover(OverlayDisk disk) {
    DataDirectory directory = DataDirectory.open(disk, NodeFiles.NODE, ignored -> {});
    return LogRecovery.recover(directory, WalConfig.DEFAULT, ignored -> {});
  }

  private void onFailure(StorageFailure failure, String name, int at) {
    assertThat(failure.getMessage()).as("%s %d", name, at).contains("disk/" + name);
    if (failure.exitCode() == ExitCode.DAMAGED) {
      assertThat(failure.getMessage()).as("%s %d", name, at).contains("at offset");
      restorable.incrementAndGet();
    } else {
      assertThat(failure.exitCode()).isIn(ExitCode.IDENTITY, ExitCode.NEWER_FORMAT);
      refused.incrementAndGet();
    }
  }

  /**
   * Everything that the node considers intact, and would not ask other members for, is what was
   * written.
   */
  private static void examine(OverlayDisk disk, String where) {
    DataDirectory directory = DataDirectory.open(disk, NodeFiles.NODE, ignored -> {});
    LogFragments found = DamagedLog.examine(directory, WalConfig.DEFAULT, null).fragments();
    HardState promised = log.hardState();
    assertThat(found.hardState()).as(where).isEqualTo(promised);
    assertThat(found.hardStateLost()).as(where).isFalse();
    assertThat(found.last().index()).as(where).isEqualTo(entries.size());
    assertThat(found.entries()).as(where).hasSizeGreaterThan(entries.size() / 2);
    for (LogEntry entry : found.entries()) {
      LogEntry written = entries.get((int) entry.index() - 1);
      assertThat(entry.equals(written)).as("%s, %s", where, entry.position()).isTrue();
    }
  }
}

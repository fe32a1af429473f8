package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.write;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogFragments;
import raftkv.raft.Bytes;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.storage.DataDirectory;
import raftkv.storage.DumpLine;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

/** A start, a repair and a dump agree on a last write that has no marker (safety rule 6.1). */
final class LastWriteTest {
  private static final String FILE = "segment-0000000001.wal";
  private static final int BATCH = 9216;
  private static final int ENTRIES = BATCH + RecordHeader.SIZE_BYTES;
  private static final LogEntry FIRST = entry(1, 1, 50);
  private static final LogEntry TEXT = entry(2, 1, 700);
  private static final LogEntry ZEROS = command(3, new byte[1_400]);
  private static final List<LogEntry> LAST = List.of(TEXT, ZEROS, entry(4, 1, 700));
  private static final int SECTORS = 6;

  private final MemoryDisk written = new MemoryDisk();

  LastWriteTest() {
    WalFixture node = new WalFixture(written, WalFixture.MEDIUM);
    node.appendAndRun(write(1, term(1), List.of(FIRST), 0));
    node.appendAndRun(write(2, term(1), LAST, 0));
    assertThat(node.persisted).containsExactly(1L, 2L);
  }

  @Test
  void aFlippedBitInAnEntryIsDamageThoughAnotherValueIsZeros() {
    for (int at = ENTRIES + EntryCodec.HEADER_BYTES; at < ENTRIES + TEXT.sizeBytes(); at++) {
      LogFragments found = assertDamaged(flipped(at));

      assertThat(found.last()).isEqualTo(new LogPosition(4, 1));
      assertThat(found.hardStateLost()).isFalse();
    }
  }

  /** A transaction without an else branch ends with four zeros. */
  @Test
  void aFlippedBitIsDamageThoughTheEntryHasOnlyZerosInItsLastSector() {
    int headers = RecordHeader.SIZE_BYTES + EntryCodec.HEADER_BYTES;
    byte[] body = new byte[Layout.SECTOR - headers + 4];
    Arrays.fill(body, 0, body.length - 4, (byte) 'x');

    assertFlipInFirstEntryIsDamage(List.of(command(2, body)));
  }

  /** The write ends just inside a sector, or at its end, where there is no room for padding. */
  @ParameterizedTest
  @ValueSource(ints = {1, 4, Layout.SECTOR})
  void aFlippedBitIsDamageThoughTheNextEntryHasOnlyZerosInTheLastSector(int zeros) {
    LogEntry first = entry(2, 1, 50);
    int before = RecordHeader.SIZE_BYTES + first.sizeBytes() + EntryCodec.HEADER_BYTES;
    byte[] body = new byte[Layout.SECTOR - before + zeros];
    Arrays.fill(body, 0, body.length - zeros, (byte) 'x');

    assertFlipInFirstEntryIsDamage(List.of(first, command(3, body)));
  }

  private static LogEntry command(long index, byte[] body) {
    return new EntryCodec().encode(new LogPosition(index, 1), EntryKind.COMMAND, Bytes.wrap(body));
  }

  private static void assertFlipInFirstEntryIsDamage(List<LogEntry> last) {
    MemoryDisk disk = new MemoryDisk();
    WalFixture node = new WalFixture(disk, WalFixture.MEDIUM);
    node.appendAndRun(write(1, term(1), List.of(FIRST), 0));
    node.appendAndRun(write(2, term(1), last, 0));
    byte[] file = disk.contents(FILE);
    file[ENTRIES + EntryCodec.HEADER_BYTES] ^= 1;
    MemoryDisk damaged = disk.afterPowerCut(PowerCutOutcome.none());
    damaged.damage(FILE, file);

    assertThatThrownBy(() -> new WalFixture(damaged, WalFixture.MEDIUM))
        .hasMessageContaining("corrupt data, not a torn write");
  }

  @Test
  void aFlippedBitInTheHeaderLosesTheHardState() {
    for (int at = BATCH; at < ENTRIES; at++) {
      assertThat(assertDamaged(flipped(at)).hardStateLost()).isTrue();
    }
  }

  @Test
  void aSectorOfNoiseIsDamage() {
    for (int sector : new int[] {0, 1, SECTORS - 1}) {
      byte[] file = written.contents(FILE);
      fill(file, sector, 0x5A);

      assertDamaged(file);
    }
  }

  @Test
  void everySetOfMissingSectorsIsATornTail() {
    for (int missing = 1; missing < (1 << SECTORS); missing++) {
      byte[] file = written.contents(FILE);
      for (int sector = 0; sector < SECTORS; sector++) {
        if (((missing >> sector) & 1) == 1) {
          fill(file, sector, 0);
        }
      }

      assertThat(start(file)).hasSize(Arrays.equals(file, written.contents(FILE)) ? 4 : 1);
    }
  }

  /** SIGKILL can end a write at any byte, if the kernel has to fault in a page of its buffer. */
  @Test
  void aWriteThatIsCutShortBeforeItsLastSectorIsATornTail() {
    for (int at = ENTRIES; at <= BATCH + (SECTORS - 1) * Layout.SECTOR; at++) {
      byte[] file = written.contents(FILE);
      Arrays.fill(file, at, file.length, (byte) 0);

      assertThat(start(file)).containsExactly(FIRST);
    }
  }

  @Test
  void aFlippedBitBehindTheLastWriteLosesNothing() {
    assertThat(start(flipped(BATCH + SECTORS * Layout.SECTOR + 3))).hasSize(4);
  }

  private List<LogEntry> start(byte[] file) {
    assertThat(dump(file)).doesNotContain(DumpLine.DAMAGE);
    return new WalFixture(diskWith(file), WalFixture.MEDIUM).recovered.entries().toList();
  }

  private LogFragments assertDamaged(byte[] file) {
    MemoryDisk disk = diskWith(file);
    assertThatThrownBy(() -> new WalFixture(disk, WalFixture.MEDIUM))
        .isInstanceOfSatisfying(
            StorageFailure.class, e -> assertThat(e.exitCode()).isEqualTo(ExitCode.DAMAGED))
        .hasMessageContaining("at offset " + BATCH + ": corrupt data, not a torn write");
    assertThat(disk.contents(FILE)).isEqualTo(file);
    assertThat(dump(file)).contains(DumpLine.DAMAGE).doesNotContain("tail");
    DataDirectory directory = DataDirectory.open(disk, WalFixture.NODE, warning -> {});
    return DamagedLog.examine(directory, WalFixture.MEDIUM, null).fragments();
  }

  private List<String> dump(byte[] file) {
    List<String> kinds = new ArrayList<>();
    WalDump.dump(diskWith(file), entry -> "", line -> kinds.add(line.kind()));
    return kinds;
  }

  private byte[] flipped(int at) {
    byte[] file = written.contents(FILE);
    file[at] ^= (byte) (1 << (at % 8));
    return file;
  }

  private static void fill(byte[] file, int sector, int value) {
    int from = BATCH + sector * Layout.SECTOR;
    Arrays.fill(file, from, from + Layout.SECTOR, (byte) value);
  }

  private MemoryDisk diskWith(byte[] file) {
    MemoryDisk disk = written.afterPowerCut(PowerCutOutcome.none());
    disk.damage(FILE, file);
    return disk;
  }
}

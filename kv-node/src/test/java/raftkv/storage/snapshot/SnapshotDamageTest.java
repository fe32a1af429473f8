package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateCapture;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.LogPosition;
import raftkv.storage.MemoryDisk;
import raftkv.storage.MemoryDisk.Guard;
import raftkv.storage.PowerCutOutcome;

/**
 * Damages the newest of two snapshots in one place at a time. The start names file and offset, and
 * uses the older snapshot, never the damaged one (safety rules 6.6, 8.4).
 */
final class SnapshotDamageTest {
  private final MemoryDisk disk = new MemoryDisk();
  private SnapshotFile older;
  private SnapshotFile newest;
  private byte[] intact = {};
  private String name = "";

  @BeforeEach
  void writeTwo() {
    SnapshotFixture node = new SnapshotFixture(disk);
    older = node.saved(20);
    newest = node.saved(40);
    name = SnapshotNames.of(newest.meta().lastIncluded());
    intact = disk.contents(name);
  }

  @Test
  void theNewestIntactSnapshotIsUsed() {
    assertThat(start(intact).found.newest()).isEqualTo(newest);
  }

  /** Checksums cover the whole file. */
  @Tag("long")
  @Test
  void detectsAFlippedBitInEveryByte() {
    for (int at = 0; at < intact.length; at++) {
      byte[] flipped = intact.clone();
      flipped[at] ^= (byte) (1 << at % 8);
      checkSetAside("byte " + at, flipped);
    }
  }

  @Tag("long")
  @Test
  void detectsEveryFlippedBit() {
    for (int at = 0; at < intact.length; at++) {
      for (int bit = 0; bit < 8; bit++) {
        byte[] flipped = intact.clone();
        flipped[at] ^= (byte) (1 << bit);
        checkSetAside("byte " + at + " bit " + bit, flipped);
      }
    }
  }

  @Test
  void detectsEveryWrongLength() {
    for (int length = 0; length < intact.length; length++) {
      checkSetAside("cut to " + length, Arrays.copyOf(intact, length));
    }
    checkSetAside("one byte more", Arrays.copyOf(intact, intact.length + 1));
  }

  @Test
  void detectsEveryLostOrMisplacedSector() {
    for (int at = 0; at < intact.length; at += 512) {
      byte[] holed = intact.clone();
      Arrays.fill(holed, at, Math.min(at + 512, holed.length), (byte) 0);
      checkSetAside("hole at " + at, holed);
      if (at > 0) {
        byte[] misplaced = intact.clone();
        System.arraycopy(intact, 0, misplaced, at, Math.min(512, intact.length - at));
        checkSetAside("first sector at " + at, misplaced);
      }
    }
  }

  /** A snapshot with the name of another position is refused. */
  @Test
  void detectsAFileWithAnotherSnapshotsName() {
    checkSetAside("the older one", disk.contents(SnapshotNames.of(older.meta().lastIncluded())));
  }

  /** Only header and footer of the older snapshot are read; damage there is found as well. */
  @Test
  void detectsADamagedHeaderOrFooterOfTheOlderSnapshot() {
    String olderName = SnapshotNames.of(older.meta().lastIncluded());
    byte[] bytes = disk.contents(olderName);
    for (int at : new int[] {0, 63, 70, bytes.length - 1, bytes.length - 40}) {
      MemoryDisk left = disk.crash(PowerCutOutcome.all());
      byte[] flipped = bytes.clone();
      flipped[at] ^= 4;
      left.damage(olderName, flipped);
      SnapshotFixture node = new SnapshotFixture(left);

      assertThat(node.found.stored()).map(StoredSnapshot::file).containsExactly(newest);
      assertThat(node.warnings).hasSize(1);
    }
  }

  /** A read error in an open file is treated as damage. */
  @Test
  void renamesAFileThatCannotBeRead() {
    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    left.guard(Guard.fail("read " + name, "Input/output error"));

    SnapshotFixture node = new SnapshotFixture(left);

    assertThat(node.found.newest()).isEqualTo(older);
    assertThat(node.warnings).singleElement().asString().contains(name, "Input/output error");
  }

  @Test
  void refusesANewerFormatAndChangesNothing() {
    byte[] newer = intact.clone();
    ByteBuffer.wrap(newer).putShort(4, (short) 3);
    CRC32C crc = new CRC32C();
    crc.update(newer, 0, 60);
    ByteBuffer.wrap(newer).putInt(60, (int) crc.getValue());

    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    left.damage(name, newer);

    assertThatThrownBy(() -> new SnapshotFixture(left))
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.NEWER_FORMAT))
        .hasMessageContaining(name)
        .hasMessageContaining("up to 2");
    assertThat(left.contents(name)).isEqualTo(newer);
  }

  /**
   * The file's format is known and every checksum is right, but the state in it is of a newer
   * format.
   */
  @Test
  void refusesAStateOfANewerFormatAndChangesNothing() throws Exception {
    for (int at : new int[] {5, 42}) {
      MemoryDisk left = disk.crash(PowerCutOutcome.all());
      StateCapture capture = StoredStates.at(40).machine.captureState();
      left.delete(name);
      try (SnapshotFileWriter out = new SnapshotFileWriter(left, name, 1 << 20)) {
        out.header(newest.meta());
        byte[] state = capture.pieces().next().toByteArray();
        assertThat(state[at]).isEqualTo((byte) 1);
        state[at] = 9;
        out.chunk(Bytes.wrap(state));
        out.footer(capture.hash());
        out.force();
      }
      byte[] newer = left.contents(name);

      refused(left, ExitCode.NEWER_FORMAT).hasMessageContaining("9 is not known to this version");
      assertThat(left.contents(name)).isEqualTo(newer);
    }
  }

  /** The file may be intact: another user may own it, or there are no file descriptors left. */
  @Test
  void refusesAFileThatCannotBeOpenedAndChangesNothing() {
    String olderName = SnapshotNames.of(older.meta().lastIncluded());
    for (String call : List.of("open " + name, "open " + olderName, "size " + olderName)) {
      MemoryDisk left = disk.crash(PowerCutOutcome.all());
      left.guard(Guard.fail(call, "Too many open files"));

      refused(left, ExitCode.UNAVAILABLE)
          .hasMessageContaining("cannot be opened: Too many open files");
      assertThat(left.trace()).noneMatch(line -> line.matches("(rename|delete) .*"));
    }
  }

  /** If two are damaged at once, both files are kept for inspection. */
  @Test
  void keepsTheDamagedFilesOfTheSameStart() throws Exception {
    String olderName = SnapshotNames.of(older.meta().lastIncluded());
    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    for (String each : List.of(name, olderName)) {
      byte[] flipped = left.contents(each).clone();
      flipped[100] ^= 4;
      left.damage(each, flipped);
    }

    assertThat(new SnapshotFixture(left).found.newest()).isNull();
    assertThat(left.list()).contains("damaged-" + name, "damaged-" + olderName);
  }

  /** Damaged files of earlier starts are deleted, except those above the newest valid snapshot. */
  @Test
  void deletesOlderDamagedFilesOnceThereIsANewerSnapshot() throws Exception {
    String before = "damaged-" + SnapshotNames.of(new LogPosition(10, 3));
    String above = "damaged-" + SnapshotNames.of(new LogPosition(30, 3));
    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    left.damage(before, new byte[9]);
    left.damage(above, new byte[9]);
    byte[] flipped = intact.clone();
    flipped[100] ^= 4;
    left.damage(name, flipped);

    assertThat(new SnapshotFixture(left).found.newest()).isEqualTo(older);
    assertThat(left.list()).contains("damaged-" + name, above).doesNotContain(before);
  }

  @Test
  void anotherClustersSnapshotIsRefused() {
    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    SnapshotFixture first = new SnapshotFixture(left);
    first.directory.writeClusterId(new ClusterId(1, 1));
    first.directory.close();

    assertThatThrownBy(() -> new SnapshotFixture(left))
        .isInstanceOfSatisfying(
            StorageFailure.class,
            failure -> assertThat(failure.exitCode()).isEqualTo(ExitCode.IDENTITY))
        .hasMessageContaining(name);
  }

  private static AbstractThrowableAssert<?, ?> refused(MemoryDisk left, ExitCode code) {
    return assertThatThrownBy(() -> new SnapshotFixture(left))
        .isInstanceOfSatisfying(
            StorageFailure.class, failure -> assertThat(failure.exitCode()).isEqualTo(code));
  }

  private void checkSetAside(String what, byte[] contents) {
    SnapshotFixture node = start(contents);

    assertThat(node.found.newest()).as(what).isEqualTo(older);
    assertThat(Objects.requireNonNull(node.found.image()).hash()).isEqualTo(older.hash());
    assertThat(node.warnings).as(what).singleElement().asString().contains("disk/" + name);
    assertThat(node.warnings.get(0)).containsAnyOf("at offset", "it is of");
    MemoryDisk left = (MemoryDisk) node.directory.disk();
    assertThat(left.contents("damaged-" + name)).isEqualTo(contents);
  }

  private SnapshotFixture start(byte[] contents) {
    MemoryDisk left = disk.crash(PowerCutOutcome.all());
    left.damage(name, contents);
    return new SnapshotFixture(left);
  }
}

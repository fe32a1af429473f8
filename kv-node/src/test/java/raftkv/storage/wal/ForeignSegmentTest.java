package raftkv.storage.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.storage.wal.WalFixture.entries;
import static raftkv.storage.wal.WalFixture.entry;
import static raftkv.storage.wal.WalFixture.term;
import static raftkv.storage.wal.WalFixture.write;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.ClusterId;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.Write;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;

/** Segments with right checksums that belong to another node, or have a newer format. */
final class ForeignSegmentTest {
  private static final WalConfig CONFIG = WalFixture.MEDIUM;
  private static final String FIRST = "segment-0000000001.wal";
  private static final ClusterId CLUSTER = new ClusterId(0x1234, 0x5679);

  private MemoryDisk disk = new MemoryDisk();

  @Test
  void refusesAnotherNodesAndAnotherClustersSegment() {
    promised(write(1, term(1), List.of(), 0));
    byte[] intact = disk.contents(FIRST);
    disk.damage(FIRST, withHeader(intact, 6, (byte) 9));
    refused(ExitCode.IDENTITY, "disk/" + FIRST + " was written by node 9, but this is node 1");

    disk.damage(FIRST, intact);
    restarted().directory.writeClusterId(CLUSTER);
    disk.damage(FIRST, withHeader(intact, 7, (byte) 1));
    refused(
        ExitCode.IDENTITY,
        "disk/"
            + FIRST
            + (" belongs to cluster "
                + new ClusterId(0, 0)
                + ", but the data directory belongs to "
                + CLUSTER));
  }

  @Test
  void refusesNewerFormats() {
    promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    byte[] intact = disk.contents(FIRST);

    disk.damage(FIRST, withHeader(intact, 5, (byte) 2));
    refused(
        ExitCode.NEWER_FORMAT,
        "disk/" + FIRST + " at offset 0 has format 2, but this version supports up to 1");

    byte[] newer = intact.clone();
    newer[8704 + 5] = 7;
    seal(newer, 8704, 124);
    disk.damage(FIRST, newer);
    refused(
        ExitCode.NEWER_FORMAT,
        "disk/" + FIRST + " at offset 8704 has format 7, but this version supports up to 1");
  }

  @Test
  void refusesAnEntryOfANewerKind() {
    byte[] array = entry(1, 1, 10).encoded().toByteArray();
    array[16] = 9;
    CRC32C crc = new CRC32C();
    crc.update(array, 0, 21);
    crc.update(array, EntryCodec.HEADER_BYTES, 10);
    ByteBuffer.wrap(array).putInt(21, (int) crc.getValue());
    promised(
        write(1, term(1), List.of(new LogEntry(1, 1, EntryKind.NOOP, Bytes.wrap(array), 25)), 0));

    refused(ExitCode.NEWER_FORMAT, "disk/" + FIRST + ": entry 1@1 is of kind 9, not known here");
  }

  /** Safety rule 8.4: a contradiction under a right checksum, which only a bug could write. */
  @Test
  void allocatesNothingForAnImpossibleLength() {
    promised(write(1, term(1), entries(1, 1, 1, 50), 0));
    byte[] file = disk.contents(FIRST);
    ByteBuffer.wrap(file).putInt(8704 + 20, Integer.MAX_VALUE);
    seal(file, 8704, 124);
    disk.damage(FIRST, file);

    refused(
        ExitCode.DAMAGED,
        "the log is damaged: disk/"
            + FIRST
            + " at offset 8704: corrupt data, not a torn write: the last write may have been"
            + " acknowledged; nothing was changed");
  }

  private void promised(Write write) {
    WalFixture node = restarted();
    node.appendAndRun(write);
    assertThat(node.persisted).containsExactly(write.ticket());
  }

  private WalFixture restarted() {
    disk = disk.crash(PowerCutOutcome.none());
    return new WalFixture(disk, CONFIG);
  }

  private static byte[] withHeader(byte[] intact, int at, byte value) {
    byte[] file = intact.clone();
    file[at] = value;
    seal(file, 0, 508);
    return file;
  }

  /** Corrects the checksum, as a version that writes such a header would. */
  private static void seal(byte[] file, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(file, from, length);
    ByteBuffer.wrap(file).putInt(from + length, (int) crc.getValue());
  }

  private void refused(ExitCode exitCode, String sentence) {
    StorageFailure failure = catchThrowableOfType(StorageFailure.class, this::restarted);
    assertThat(failure).hasMessage(sentence);
    assertThat(failure.exitCode()).isEqualTo(exitCode);
  }
}

package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.storage.DataDirectory;
import raftkv.storage.OverlayDisk;
import raftkv.storage.io.BitFlips;
import raftkv.storage.io.IoCause;

/**
 * Corrects single flipped bits in the headers and entries of a log, before {@link LogRecovery}
 * reads it for a salvage. It writes to an {@link OverlayDisk}, so the files stay as they are.
 */
public final class LogSalvage {
  /** Bounds the memory for {@link #guess}. */
  private static final int MAX_GUESSES = 20;

  private record Flip(long segment, long bit) {}

  private final OverlayDisk disk;
  private final Predicate<LogEntry> wellFormed;
  private final Consumer<String> notes;
  private final List<Flip> flips = new ArrayList<>();
  private final Map<Long, Bytes> guesses = new HashMap<>();
  private DataDirectory.@Nullable Owner owner;

  private LogSalvage(OverlayDisk disk, Predicate<LogEntry> wellFormed, Consumer<String> notes) {
    this.disk = disk;
    this.wellFormed = wellFormed;
    this.notes = notes;
  }

  /**
   * Reads all segments and corrects them. Blocks.
   *
   * @param wellFormed whether the body of a corrected entry can be decoded
   */
  public static LogSalvage correct(
      OverlayDisk disk, Predicate<LogEntry> wellFormed, Consumer<String> notes) {
    LogSalvage salvage = new LogSalvage(disk, wellFormed, notes);
    for (long number : Segments.numbers(disk)) {
      SegmentImage segment = SegmentImage.readLeniently(disk, number);
      if (segment != null) {
        salvage.correct(segment);
      }
    }
    salvage.flips.forEach(salvage::flipOnDisk);
    return salvage;
  }

  /**
   * Undoes the corrections, once the log has been applied. A large value that contained a flipped
   * bit then fails its own checksum and counts as lost: it is too long for a CRC to confirm a
   * correction (see {@link BitFlips}).
   */
  public void undo() {
    flips.forEach(this::flipOnDisk);
    flips.clear();
  }

  /** The owner according to the newest intact segment header, or null. */
  public DataDirectory.@Nullable Owner owner() {
    return owner;
  }

  /** The unverified body of an entry that could not be corrected, or null. */
  public @Nullable Bytes guess(long index) {
    return guesses.get(index);
  }

  private void correct(SegmentImage segment) {
    correctHeader(segment, 0, SegmentHeader.MAGIC, Layout.SECTOR);
    SegmentHeader header = segment.header();
    if (header != null) {
      owner = new DataDirectory.Owner(header.node(), header.cluster());
    }
    int offset = Layout.SECTOR;
    while (offset + RecordHeader.SIZE_BYTES <= segment.sizeBytes()) {
      correctHeader(segment, offset, RecordHeader.MAGIC, RecordHeader.SIZE_BYTES);
      RecordHeader record = segment.recordAt(offset);
      if (record != null && segment.holds(record)) {
        correctEntries(segment, record);
        offset = record.end();
      } else {
        offset += Layout.SECTOR;
      }
    }
  }

  private void correctHeader(SegmentImage segment, int offset, int magic, int sizeBytes) {
    byte[] bytes = segment.bytes();
    if (Integer.bitCount(ByteBuffer.wrap(bytes).getInt(offset) ^ magic) <= 1) {
      int end = offset + sizeBytes;
      long bit = BitFlips.locate(bytes, offset, end - Integer.BYTES, end);
      if (bit != BitFlips.NONE) {
        BitFlips.flip(bytes, bit);
        remember(segment, bit, "a header");
      }
    }
  }

  private void correctEntries(SegmentImage segment, RecordHeader record) {
    byte[] bytes = segment.bytes();
    int at = record.offset() + RecordHeader.SIZE_BYTES;
    int end = at + record.payload().sizeBytes();
    long index = record.state().last().index() - record.payload().entries() + 1;
    for (; end - at >= EntryCodec.HEADER_BYTES; index++) {
      boolean intact =
          EntryCodec.intactSizeAt(bytes, at, end) >= 0 || correctEntry(segment, at, end);
      int size = EntryCodec.lengthOfFirst(Bytes.wrap(bytes, at, end - at));
      if (size < 0) {
        return;
      }
      if (!intact && guesses.size() < MAX_GUESSES) {
        byte[] body = Arrays.copyOfRange(bytes, at + EntryCodec.HEADER_BYTES, at + size);
        guesses.put(index, Bytes.wrap(body));
      }
      at += size;
    }
  }

  private boolean correctEntry(SegmentImage segment, int at, int end) {
    byte[] bytes = segment.bytes();
    long bit =
        BitFlips.locateSized(
            bytes, at, at + EntryCodec.LENGTH_OFFSET, at + EntryCodec.CHECKSUM_OFFSET, end);
    if (bit == BitFlips.NONE) {
      return false;
    }
    BitFlips.flip(bytes, bit);
    if (EntryCodec.intactSizeAt(bytes, at, end) < 0
        || !wellFormed.test(EntryReader.copyAt(bytes, at))) {
      BitFlips.flip(bytes, bit);
      return false;
    }
    remember(segment, bit, "entry " + EntryCodec.indexAt(bytes, at));
    return true;
  }

  private void remember(SegmentImage segment, long bit, String place) {
    flips.add(new Flip(segment.number(), bit));
    notes.accept(segment.file() + " at offset " + bit / 8 + ": located a flipped bit in " + place);
  }

  private void flipOnDisk(Flip flip) {
    String name = Segments.name(flip.segment);
    byte[] oneByte = new byte[1];
    try (DiskFile file = disk.open(name)) {
      file.read(ByteBuffer.wrap(oneByte), flip.bit / 8);
      BitFlips.flip(oneByte, flip.bit % 8);
      file.write(new ByteBuffer[] {ByteBuffer.wrap(oneByte)}, flip.bit / 8);
    } catch (NoSuchFileException replacedByRecovery) {
      // Nothing reads this segment any more.
    } catch (IOException e) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, disk.describe(name) + " cannot be read: " + IoCause.of(e), e);
    }
  }
}

package raftkv.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.FileAccess;
import raftkv.storage.io.IoCause;

/**
 * A segment file in memory. It decodes headers and records; whether these belong to the log is
 * checked by {@link LogReplay}.
 */
final class SegmentImage {
  private final long number;
  private final String file;
  private final ByteBuffer bytes;

  /** The end of the last unreadable page, or 0. Unreadable pages are zeros here. */
  private final int unreadableEnd;

  private SegmentImage(long number, String file, ByteBuffer bytes, int unreadableEnd) {
    this.number = number;
    this.file = file;
    this.bytes = bytes;
    this.unreadableEnd = unreadableEnd;
  }

  /**
   * Reads the file.
   *
   * @throws StorageFailure with {@link ExitCode#DAMAGED} if it cannot be read (which is damage,
   *     never a torn tail) or is larger than any segment, so that it cannot use up the memory; with
   *     {@link ExitCode#UNAVAILABLE} if it cannot be opened, since it may be intact
   */
  static SegmentImage read(Disk disk, long number) {
    return read(disk, number, null);
  }

  /** An image without a file, whose buffer a later read can use. */
  static SegmentImage spare(int sizeBytes) {
    return new SegmentImage(0, "", ByteBuffer.allocate(sizeBytes), 0);
  }

  /** Reads the file into the buffer of an image that is no longer needed, if that fits. */
  static SegmentImage read(Disk disk, long number, @Nullable SegmentImage spare) {
    String name = Segments.name(number);
    String file = disk.describe(name);
    try (DiskFile open = FileAccess.open(disk, name)) {
      long sizeBytes = FileAccess.sizeBytes(open, file);
      if (sizeBytes > WalConfig.MAX_SEGMENT_BYTES) {
        throw Segments.damaged(
            file, 0, "its size of " + sizeBytes + " bytes exceeds the maximum segment size");
      }
      ByteBuffer bytes =
          spare != null && spare.sizeBytes() == sizeBytes
              ? spare.bytes.clear()
              : ByteBuffer.allocate((int) sizeBytes);
      if (open.read(bytes, 0) != sizeBytes) {
        throw Segments.damaged(file, bytes.position(), "the file was truncated while being read");
      }
      return new SegmentImage(number, file, bytes.clear(), 0);
    } catch (IOException e) {
      FileAccess.refuseIfShort(file, e);
      throw new StorageFailure(
          ExitCode.DAMAGED, "read of " + file + " failed: " + IoCause.of(e), e);
    }
  }

  /**
   * Reads a damaged segment page by page, as far as possible.
   *
   * @return null if the file cannot be a segment
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if it cannot be opened, since it may
   *     be intact
   */
  static @Nullable SegmentImage readLeniently(Disk disk, long number) {
    String name = Segments.name(number);
    String file = disk.describe(name);
    try (DiskFile open = FileAccess.open(disk, name)) {
      long sizeBytes = FileAccess.sizeBytes(open, file);
      if (sizeBytes < Layout.SECTOR || sizeBytes > WalConfig.MAX_SEGMENT_BYTES) {
        return null;
      }
      ByteBuffer bytes = ByteBuffer.allocate((int) sizeBytes);
      int unreadableEnd = 0;
      for (int at = 0; at < sizeBytes; at += Layout.PAGE) {
        int length = (int) Math.min(Layout.PAGE, sizeBytes - at);
        if (!readOrZero(open, file, bytes.slice(at, length), at)) {
          unreadableEnd = at + length;
        }
      }
      SegmentImage image = new SegmentImage(number, file, bytes, unreadableEnd);
      return image.isCut() ? image.withUnreadableEnd() : image;
    } catch (IOException e) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, file + " cannot be closed: " + IoCause.of(e), e);
    }
  }

  /** Returns whether the buffer was read in full. An I/O error fills it with zeros. */
  static boolean readOrZero(DiskFile open, String file, ByteBuffer page, int offset) {
    try {
      return open.read(page, offset) == page.capacity();
    } catch (IOException e) {
      FileAccess.refuseIfShort(file, e);
      page.clear();
      while (page.hasRemaining()) {
        page.put((byte) 0);
      }
      return false;
    }
  }

  /** Whether the file is shorter than when it was created. */
  private boolean isCut() {
    SegmentHeader header = SegmentHeader.formatOf(bytes) == 0 ? null : header();
    return header == null
        ? !WalConfig.isSegmentSize(sizeBytes())
        : header.sizeBytes() > sizeBytes();
  }

  private SegmentImage withUnreadableEnd() {
    return new SegmentImage(number, file, bytes, Integer.MAX_VALUE);
  }

  long number() {
    return number;
  }

  /** The file's path, for messages. */
  String file() {
    return file;
  }

  int sizeBytes() {
    return bytes.capacity();
  }

  /** The segment's header, or null if it is not intact. */
  @Nullable SegmentHeader header() {
    int format = SegmentHeader.formatOf(bytes);
    refuseNewer(format, SegmentHeader.FORMAT, 0);
    return format == 0 ? null : SegmentHeader.decode(bytes);
  }

  /**
   * The header of the record at that offset, or null if there is none that is intact and was
   * written for this place.
   */
  @Nullable RecordHeader recordAt(int offset) {
    int format = RecordHeader.formatAt(bytes, offset);
    refuseNewer(format, RecordHeader.FORMAT, offset);
    RecordHeader header = format == 0 ? null : RecordHeader.decodeAt(bytes, offset);
    if (header == null || header.segment() != number) {
      return null;
    }
    boolean secondCopy =
        header.kind() == RecordKind.MARKER && header.offset() == offset - Layout.PAGE;
    return header.offset() == offset || secondCopy ? header : null;
  }

  /** The whole file, not copied. */
  @SuppressWarnings("ByteBufferBackingArray") // allocated by this class
  byte[] bytes() {
    return bytes.array();
  }

  /** A copy of the bytes after a record's header. */
  byte[] payload(RecordHeader header) {
    byte[] payload = new byte[header.payload().sizeBytes()];
    bytes.get(header.offset() + RecordHeader.SIZE_BYTES, payload);
    return payload;
  }

  /** A copy of the bytes between two offsets. */
  ByteBuffer slice(int from, int to) {
    byte[] copy = new byte[to - from];
    bytes.get(from, copy);
    return ByteBuffer.wrap(copy);
  }

  /** Whether the record ends within the file. */
  boolean holds(RecordHeader header) {
    int room = bytes.capacity() - header.offset() - RecordHeader.SIZE_BYTES;
    return header.payload().sizeBytes() >= 0 && header.payload().sizeBytes() <= room;
  }

  /**
   * The offset of a record at or after {@code offset} that proves that bytes after {@code offset}
   * were forced, or -1. Damage there is not a torn tail.
   */
  int proofOfForceAfter(int offset) {
    int from = Layout.roundUp(offset, Layout.SECTOR);
    for (int at = from; at + RecordHeader.SIZE_BYTES <= bytes.capacity(); at += Layout.SECTOR) {
      RecordHeader header = recordAt(at);
      if (header != null && header.knownForced() > offset) {
        return at;
      }
    }
    return -1;
  }

  /**
   * Says why the end of the chain at {@code offset} is damage; null if a crash explains it. (After
   * a crash, one copy of a marker is intact, or none was written.)
   */
  @Nullable String damageAt(int offset) {
    int proof = proofOfForceAfter(offset);
    proof = proof >= 0 ? proof : damagedMarkerAfter(offset);
    if (proof >= 0) {
      return Segments.notTorn(proof);
    }
    return LastWrite.isDamaged(this, offset)
        ? "corrupt data, not a torn write: the last write may have been acknowledged"
        : null;
  }

  /**
   * Whether forced bytes may be lost after {@code offset} although no intact record proves it:
   * there is an unreadable page, a marker of which neither copy is intact, or a damaged last write.
   */
  boolean mayHideForcedDataAfter(int offset) {
    return unreadableEnd > offset
        || damagedMarkerAfter(offset) >= 0
        || LastWrite.isDamaged(this, offset);
  }

  /** Whether some pages could not be read, or the end of the file is missing. */
  boolean isIncomplete() {
    return unreadableEnd > 0;
  }

  /** The offset of a damaged marker at or after {@code offset}, or -1. */
  int damagedMarkerAfter(int offset) {
    int from = Layout.roundUp(offset, Layout.PAGE);
    for (int at = from; at + Layout.PAGE + Layout.SECTOR <= bytes.capacity(); at += Layout.PAGE) {
      if (RecordHeader.looksLikeMarker(bytes, at, at + Layout.PAGE, number)
          && recordAt(at) == null
          && recordAt(at + Layout.PAGE) == null) {
        return at;
      }
    }
    return -1;
  }

  /** Whether the log has reached this segment; if not, it was only prepared. */
  boolean wasEntered() {
    return header() != null || proofOfForceAfter(0) >= 0;
  }

  /** The offset after the last byte that is not zero, at least {@code from}. */
  int endOfData(int from) {
    int at = bytes.capacity();
    while (at - Long.BYTES >= from && bytes.getLong(at - Long.BYTES) == 0) {
      at -= Long.BYTES;
    }
    while (at > from && bytes.get(at - 1) == 0) {
      at--;
    }
    return at;
  }

  private void refuseNewer(int format, int known, int offset) {
    if (format > known) {
      throw new StorageFailure(
          ExitCode.NEWER_FORMAT,
          file
              + " at offset "
              + offset
              + " has format "
              + format
              + ", but this version supports up to "
              + known);
    }
  }
}

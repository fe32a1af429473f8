package raftkv.ports;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import raftkv.errors.MalformedEntry;
import raftkv.raft.Bytes;
import raftkv.raft.EntryFormat;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;

/**
 * Encodes and decodes log entries. An entry is encoded once, when it is created; the write-ahead
 * log and the messages between nodes contain the same bytes. Stateless and thread-safe.
 *
 * <pre>
 *   offset  size  field (big-endian)
 *        0     8  index
 *        8     8  term
 *       16     1  kind (EntryKind)
 *       17     4  length of the body
 *       21     4  CRC32C of offsets 0 to 20 and of the body
 *       25     n  body
 * </pre>
 *
 * <p>The checksum covers index and term too, so that an old or misplaced entry is detected (safety
 * rule 8.3).
 */
public final class EntryCodec implements EntryFormat {
  /** The size of the fields before the body. */
  public static final int HEADER_BYTES = 25;

  /** The offset of the body's length. */
  public static final int LENGTH_OFFSET = 17;

  /** The offset of the checksum. */
  public static final int CHECKSUM_OFFSET = 21;

  private static final int TERM_OFFSET = 8;
  private static final int KIND_OFFSET = 16;

  @Override
  public LogEntry encode(LogPosition position, EntryKind kind, Bytes body) {
    byte[] array = new byte[HEADER_BYTES + body.length()];
    System.arraycopy(body.array(), body.offset(), array, HEADER_BYTES, body.length());
    ByteBuffer.wrap(array)
        .putLong(position.index())
        .putLong(position.term())
        .put(kind.code())
        .putInt(body.length())
        .putInt(checksum(array, 0, body.length()));
    return new LogEntry(position.index(), position.term(), kind, Bytes.wrap(array), HEADER_BYTES);
  }

  /**
   * Decodes exactly one entry. The entry shares the given bytes.
   *
   * @throws MalformedEntry if the bytes are not one complete, intact entry of a known kind
   */
  public static LogEntry decode(Bytes encoded) {
    LogEntry entry = decodeFirst(encoded);
    if (entry.sizeBytes() != encoded.length()) {
      throw new MalformedEntry(MalformedEntry.Reason.LENGTH, "bytes after the end of the entry");
    }
    return entry;
  }

  /**
   * Decodes the first entry; other entries may follow it. The entry shares the given bytes, so that
   * a damaged length cannot cause a large allocation.
   *
   * @throws MalformedEntry if the bytes do not begin with a complete, intact entry of a known kind
   */
  public static LogEntry decodeFirst(Bytes bytes) {
    if (bytes.length() < HEADER_BYTES) {
      throw new MalformedEntry(MalformedEntry.Reason.LENGTH, "shorter than an entry's header");
    }
    ByteBuffer header = ByteBuffer.wrap(bytes.array(), bytes.offset(), HEADER_BYTES).slice();
    int bodyLength = header.getInt(LENGTH_OFFSET);
    if (bodyLength < 0 || bodyLength > bytes.length() - HEADER_BYTES) {
      throw new MalformedEntry(
          MalformedEntry.Reason.LENGTH, "body of " + bodyLength + " bytes is not there");
    }
    if (header.getInt(CHECKSUM_OFFSET) != checksum(bytes.array(), bytes.offset(), bodyLength)) {
      throw new MalformedEntry(MalformedEntry.Reason.CHECKSUM, "checksum differs");
    }
    Bytes encoded = Bytes.wrap(bytes.array(), bytes.offset(), HEADER_BYTES + bodyLength);
    return checked(
        header.getLong(0), header.getLong(TERM_OFFSET), header.get(KIND_OFFSET), encoded);
  }

  /**
   * Returns the size of the first entry according to its length field. Finds the next entry after a
   * damaged one, if the length field itself is intact.
   *
   * @return -1 if the bytes are fewer than that
   */
  public static int lengthOfFirst(Bytes bytes) {
    if (bytes.length() < HEADER_BYTES) {
      return -1;
    }
    int body =
        ByteBuffer.wrap(bytes.array(), bytes.offset(), HEADER_BYTES).slice().getInt(LENGTH_OFFSET);
    return body < 0 || body > bytes.length() - HEADER_BYTES ? -1 : HEADER_BYTES + body;
  }

  /** The checksum that the entry carries. */
  public static int checksumOf(LogEntry entry) {
    Bytes encoded = entry.encoded();
    return ByteBuffer.wrap(encoded.array()).getInt(encoded.offset() + CHECKSUM_OFFSET);
  }

  /**
   * Whether the encoded bytes are intact and match the entry's fields. Checked again before an
   * entry is applied, because memory can be damaged too (safety rule 8.3).
   */
  public static boolean isIntact(LogEntry entry) {
    try {
      LogEntry decoded = decode(entry.encoded());
      return decoded.index() == entry.index()
          && decoded.term() == entry.term()
          && decoded.kind() == entry.kind()
          && decoded.bodyOffset() == entry.bodyOffset();
    } catch (MalformedEntry malformed) {
      return false;
    }
  }

  /**
   * Checks the fields after the checksum was found correct. An invalid field was therefore written
   * by a newer version or by a bug.
   */
  private static LogEntry checked(long index, long term, byte kindCode, Bytes encoded) {
    if (index < 1 || term < 1) {
      throw new MalformedEntry(
          MalformedEntry.Reason.RANGE, "index " + index + " or term " + term + " is not positive");
    }
    EntryKind kind = EntryKind.ofCode(kindCode);
    if (kind == null) {
      throw new MalformedEntry(
          MalformedEntry.Reason.UNKNOWN_KIND,
          "entry " + index + "@" + term + " is of kind " + kindCode + ", not known here");
    }
    return new LogEntry(index, term, kind, encoded, HEADER_BYTES);
  }

  private static int checksum(byte[] array, int offset, int bodyLength) {
    CRC32C crc = new CRC32C();
    crc.update(array, offset, CHECKSUM_OFFSET);
    crc.update(array, offset + HEADER_BYTES, bodyLength);
    return (int) crc.getValue();
  }

  /**
   * Verifies an entry without decoding it, for scans of whole segments.
   *
   * @return its size, or -1 if {@link #decodeFirst} would reject the bytes up to {@code end}
   */
  public static int intactSizeAt(byte[] source, int offset, int end) {
    int available = end - offset - HEADER_BYTES;
    int body = available < 0 ? -1 : ByteBuffer.wrap(source).getInt(offset + LENGTH_OFFSET);
    boolean intact =
        body >= 0
            && body <= available
            && ByteBuffer.wrap(source).getInt(offset + CHECKSUM_OFFSET)
                == checksum(source, offset, body)
            && indexAt(source, offset) > 0
            && termAt(source, offset) > 0
            && kindAt(source, offset) != null;
    return intact ? HEADER_BYTES + body : -1;
  }

  public static long indexAt(byte[] source, int offset) {
    return ByteBuffer.wrap(source).getLong(offset);
  }

  public static long termAt(byte[] source, int offset) {
    return ByteBuffer.wrap(source).getLong(offset + TERM_OFFSET);
  }

  public static @Nullable EntryKind kindAt(byte[] source, int offset) {
    return EntryKind.ofCode(source[offset + KIND_OFFSET]);
  }

  public static int sizeAt(byte[] source, int offset) {
    return HEADER_BYTES + ByteBuffer.wrap(source).getInt(offset + LENGTH_OFFSET);
  }
}

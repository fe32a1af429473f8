package raftkv.archive;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;

/**
 * Consecutive log entries, and the mark after them.
 *
 * @param entries encoded as in the log, and concatenated; empty for a mark alone
 */
public record Block(ByteString entries, Mark mark) {
  private static final int ENTRY_HEADER_BYTES = 25;
  private static final int ENTRY_LENGTH_OFFSET = 17;

  /** Whether the entries are exactly those after an index, up to the mark. */
  public boolean follows(long index) {
    ByteBuffer bytes = entries.asReadOnlyByteBuffer().slice();
    long last = index;
    while (bytes.hasRemaining()) {
      int size = nextEntryBytes(bytes);
      if (size < 0 || bytes.getLong(bytes.position()) != ++last) {
        return false;
      }
      bytes.position(bytes.position() + size);
    }
    return last == mark.index();
  }

  /** The index before the first entry. */
  public long previousIndex() {
    return entries.size() < Long.BYTES
        ? mark.index()
        : entries.substring(0, Long.BYTES).asReadOnlyByteBuffer().getLong() - 1;
  }

  /** The size of the entry at the buffer's position, or -1 if it is incomplete. */
  static int nextEntryBytes(ByteBuffer bytes) {
    int available = bytes.remaining() - ENTRY_HEADER_BYTES;
    int body = available < 0 ? -1 : bytes.getInt(bytes.position() + ENTRY_LENGTH_OFFSET);
    return body < 0 || body > available ? -1 : ENTRY_HEADER_BYTES + body;
  }
}

package raftkv.storage.snapshot;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import raftkv.raft.Bytes;

/**
 * The header of a chunk; the chunk's bytes of state follow it. The checksum covers the chunk's
 * number too, so that a chunk in the wrong place is detected.
 *
 * <pre>
 *   offset  size  field (big-endian)
 *        0     4  length n of the state in this chunk, from 1; 0 begins the footer
 *        4     4  number of the chunk, from 1
 *        8     4  CRC32C of offsets 0 to 7 and of the state
 *       12     n  state
 * </pre>
 */
record ChunkHeader(int length, int number, int checksum) {
  static final int HEAD_BYTES = 12;

  /** The longest chunk. A damaged length cannot make a reader allocate more than this. */
  static final int MAX_BYTES = 4 << 20;

  static final int CHECKED_HEAD_BYTES = 8;

  static ByteBuffer head(int number, Bytes state) {
    ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
    head.putInt(state.length()).putInt(number);
    return head.putInt(checksum(head.array(), state)).flip();
  }

  static ChunkHeader decode(byte[] head) {
    ByteBuffer in = ByteBuffer.wrap(head);
    return new ChunkHeader(in.getInt(0), in.getInt(4), in.getInt(8));
  }

  static int checksum(byte[] head, Bytes state) {
    CRC32C crc = new CRC32C();
    crc.update(head, 0, CHECKED_HEAD_BYTES);
    crc.update(state.array(), state.offset(), state.length());
    return (int) crc.getValue();
  }
}

package raftkv.storage.snapshot;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import raftkv.ports.StateHash;

/**
 * The footer of a snapshot file: sizes and checksums of the whole.
 *
 * <pre>
 *   offset  size  field (big-endian)
 *        0     4  zeros, where a chunk has its length
 *        4     4  number of chunks
 *        8     4  CRC32C of everything before the footer
 *       12     8  bytes of state in all chunks
 *       20    16  hash of the state, as the state machine kept it entry by entry
 *       36     8  bytes before the footer
 *       44     4  CRC32C of offsets 0 to 43
 * </pre>
 */
record SnapshotFooter(int chunks, int fileChecksum, long stateBytes, StateHash hash, long offset) {
  static final int SIZE_BYTES = 48;

  private static final int CHECKSUM_OFFSET = 44;

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(SIZE_BYTES);
    out.putInt(0).putInt(chunks).putInt(fileChecksum).putLong(stateBytes);
    out.putLong(hash.high()).putLong(hash.low()).putLong(offset);
    return out.putInt(checksum(out.array())).array();
  }

  /** Decodes the footer, which begins at that offset of the file. */
  static SnapshotFooter decode(byte[] bytes, long offset) throws DamagedSnapshot {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (in.getInt(0) != 0 || in.getInt(CHECKSUM_OFFSET) != checksum(bytes)) {
      throw new DamagedSnapshot(offset, "invalid chunk header or footer");
    }
    StateHash hash = new StateHash(in.getLong(20), in.getLong(28));
    SnapshotFooter footer =
        new SnapshotFooter(in.getInt(4), in.getInt(8), in.getLong(12), hash, in.getLong(36));
    if (footer.offset != offset) {
      throw new DamagedSnapshot(
          offset, "misplaced footer: it was written at offset " + footer.offset);
    }
    return footer;
  }

  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, CHECKSUM_OFFSET);
    return (int) crc.getValue();
  }
}

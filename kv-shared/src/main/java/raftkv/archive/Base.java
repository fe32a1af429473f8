package raftkv.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;

/**
 * A base backup: an ordinary backup file, of which an archive needs only the header and the footer.
 */
public record Base(Path path, String clusterId, long index, String stateHash, long sizeBytes) {
  public static final int HEADER_BYTES = 64;

  private static final int MAGIC = 0x524b564e;
  private static final int NEWEST_FORMAT = 2;
  private static final int FORMAT_OFFSET = 4;
  private static final int INDEX_OFFSET = 8;
  private static final int CLUSTER_OFFSET = 24;
  private static final int FOOTER_BYTES = 48;
  private static final int FOOTER_CHECKSUM_OFFSET = 8;
  private static final int FOOTER_HASH_OFFSET = 20;
  private static final int FOOTER_POSITION_OFFSET = 36;

  /** Reads the header and the footer. */
  public static Base open(Path path) throws IOException {
    try (FileBytes file = FileBytes.open(path)) {
      ByteBuffer header = file.readChecked(0, HEADER_BYTES);
      if (header.getInt(0) != MAGIC) {
        throw ArchiveException.damaged(path, "it is not a backup");
      }
      int format = Short.toUnsignedInt(header.getShort(FORMAT_OFFSET));
      if (format > NEWEST_FORMAT) {
        throw ArchiveException.newer(path, format);
      }
      long size = file.channel().size();
      ByteBuffer footer = file.read(size - FOOTER_BYTES, FOOTER_BYTES);
      int end = FOOTER_BYTES - Integer.BYTES;
      if (footer.getInt(end) != FileBytes.checksum(footer, 0, end)
          || footer.getLong(FOOTER_POSITION_OFFSET) != size - FOOTER_BYTES) {
        throw ArchiveException.damaged(path, "it is truncated, or its footer is invalid");
      }
      return new Base(
          path,
          FileBytes.idAt(header, CLUSTER_OFFSET),
          header.getLong(INDEX_OFFSET),
          FileBytes.idAt(footer, FOOTER_HASH_OFFSET),
          size);
    }
  }

  /** The index in the first bytes of a backup; 0 if they are not an intact header. */
  public static long indexIn(byte[] bytes) {
    ByteBuffer header = ByteBuffer.wrap(bytes);
    int end = HEADER_BYTES - Integer.BYTES;
    boolean isIntact =
        bytes.length >= HEADER_BYTES && header.getInt(end) == FileBytes.checksum(header, 0, end);
    return isIntact ? header.getLong(INDEX_OFFSET) : 0;
  }

  /** The cluster in the first bytes of a backup; empty if they are not an intact header. */
  public static String clusterIn(byte[] bytes) {
    return indexIn(bytes) == 0 ? "" : FileBytes.idAt(ByteBuffer.wrap(bytes), CLUSTER_OFFSET);
  }

  /** Checks the checksum of the whole file. */
  public void verify(LongConsumer progress) throws IOException {
    try (FileBytes file = FileBytes.open(path)) {
      long end = sizeBytes - FOOTER_BYTES;
      CRC32C crc = new CRC32C();
      for (long at = 0; at < end; at += FileBytes.STEP_BYTES) {
        int length = (int) Math.min(FileBytes.STEP_BYTES, end - at);
        crc.update(file.read(at, length));
        progress.accept(length);
      }
      if (file.read(end, FOOTER_BYTES).getInt(FOOTER_CHECKSUM_OFFSET) != (int) crc.getValue()) {
        throw ArchiveException.damaged(path, "checksum mismatch");
      }
    }
  }
}

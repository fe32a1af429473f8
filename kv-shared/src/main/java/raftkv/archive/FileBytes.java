package raftkv.archive;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/** Reads the fields of one file. */
record FileBytes(Path path, FileChannel channel) implements AutoCloseable {
  /** The size of a cluster id or a state hash. */
  static final int ID_BYTES = 16;

  /** The JDK copies each read and write through a direct buffer of the same size, and keeps it. */
  static final int STEP_BYTES = 256 << 10;

  static FileBytes open(Path path) throws IOException {
    return new FileBytes(path, FileChannel.open(path));
  }

  ByteBuffer read(long offset, int length) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    while (bytes.position() < length) {
      bytes.limit(bytes.position() + Math.min(STEP_BYTES, length - bytes.position()));
      if (channel.read(bytes, offset + bytes.position()) < 0) {
        throw ArchiveException.truncated(path, channel.size());
      }
    }
    return bytes.flip();
  }

  /** Reads bytes that end with their own checksum. */
  ByteBuffer readChecked(long offset, int length) throws IOException {
    ByteBuffer bytes = read(offset, length);
    int end = length - Integer.BYTES;
    if (bytes.getInt(end) != checksum(bytes, 0, end)) {
      throw ArchiveException.damaged(path, "checksum mismatch at offset " + offset);
    }
    return bytes;
  }

  static int checksum(ByteBuffer bytes, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(from, to - from));
    return (int) crc.getValue();
  }

  static String idAt(ByteBuffer bytes, int offset) {
    byte[] id = new byte[ID_BYTES];
    bytes.get(offset, id);
    return HexFormat.of().formatHex(id);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}

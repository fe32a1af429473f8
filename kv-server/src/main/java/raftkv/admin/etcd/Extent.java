package raftkv.admin.etcd;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;

/**
 * A range of the file. Every offset and length that the file contains goes through {@link #part},
 * so none can lead outside the structure that it belongs to.
 *
 * @param loaded the first bytes of the range, which need not be read again; may be empty
 */
record Extent(SnapshotBytes file, long offset, long length, ByteBuffer loaded) {
  /** Bounds every buffer. It is twenty times etcd's default limit for a request. */
  static final int MAX_READ_BYTES = 30 << 20;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  Extent part(long start, long bytes) {
    boolean inside = start >= 0 && bytes >= 0 && bytes <= length - start;
    Damage.unless(inside, offset, "a length or offset is out of range");
    long inMemory = Math.min(bytes, loaded.limit() - start);
    ByteBuffer prefix = inMemory > 0 ? loaded.slice((int) start, (int) inMemory) : NOTHING;
    return new Extent(file, offset + start, bytes, prefix);
  }

  Extent from(long start) {
    return part(start, length - start);
  }

  /** Returns the contents as a little-endian buffer. */
  ByteBuffer read() {
    if (length > MAX_READ_BYTES) {
      throw new StorageFailure(
          ExitCode.USAGE,
          ("the record at offset " + offset + " has " + length + " bytes, and the limit is ")
              + (MAX_READ_BYTES + ": delete that key in etcd, compact, and save a new snapshot"));
    }
    return loaded.limit() == length
        ? loaded.duplicate().order(ByteOrder.LITTLE_ENDIAN)
        : file.read(offset, (int) length, loaded.duplicate());
  }

  /** Returns this range with all of its bytes in memory. */
  Extent load() {
    return new Extent(file, offset, length, read());
  }

  byte[] toArray() {
    ByteBuffer contents = read();
    byte[] copy = new byte[contents.remaining()];
    contents.get(copy);
    return copy;
  }
}

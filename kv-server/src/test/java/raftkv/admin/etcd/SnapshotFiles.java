package raftkv.admin.etcd;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import raftkv.ports.DiskFile;

/**
 * The files that {@code etcdctl snapshot save} took from etcd 3.5.30, in {@code etcd-snapshots}.
 *
 * <ul>
 *   <li>{@code empty}: a new member.
 *   <li>{@code history}: revision 251, with overwritten, deleted and recreated keys, binary and
 *       large values, leases 7, -5 and 9, and two users and roles. {@code history.txt} is etcd's
 *       own listing: key in hex, start of the value's SHA-256, create and mod revision, version,
 *       lease.
 *   <li>{@code auth}: the same after deleting {@code key/*} at revision 252, compacting there,
 *       defragmenting, and enabling authentication.
 * </ul>
 */
final class SnapshotFiles {
  static final int DIGEST_BYTES = 32;
  static final long HEAP = 1L << 30;

  private SnapshotFiles() {}

  static InputStream resource(String name) {
    return SnapshotFiles.class.getResourceAsStream("/etcd-snapshots/" + name);
  }

  static byte[] saved(String name) throws IOException {
    try (InputStream in = new GZIPInputStream(resource(name + ".db.gz"))) {
      return in.readAllBytes();
    }
  }

  /** Reads a database, with or without a checksum. */
  static EtcdSnapshot.Contents read(byte[] file, long heapBytes, Consumer<String> notes)
      throws IOException {
    return open(file).read(new EtcdSnapshot.Options(true, false, heapBytes), (a, b) -> {}, notes);
  }

  static EtcdSnapshot.Contents read(byte[] file) throws IOException {
    return read(file, HEAP, note -> {});
  }

  static EtcdSnapshot open(byte[] file) throws IOException {
    return new EtcdSnapshot(new ArrayFile(file));
  }

  static SnapshotBytes bytes(byte[] file) throws IOException {
    return new SnapshotBytes(new ArrayFile(file));
  }

  private static final class ArrayFile implements DiskFile {
    private final byte[] bytes;

    ArrayFile(byte[] bytes) {
      this.bytes = bytes;
    }

    @Override
    public int read(ByteBuffer target, long offset) {
      int start = (int) Math.min(offset, bytes.length);
      int count = Math.min(target.remaining(), bytes.length - start);
      target.put(bytes, start, count);
      return count;
    }

    @Override
    public long sizeBytes() {
      return bytes.length;
    }

    @Override
    public void write(ByteBuffer[] buffers, long offset) {
      throw new AssertionError("the snapshot was written to");
    }

    @Override
    public void force() {
      throw new AssertionError("the snapshot was forced");
    }

    @Override
    public void close() {}
  }
}

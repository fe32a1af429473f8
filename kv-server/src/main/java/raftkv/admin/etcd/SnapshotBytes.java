package raftkv.admin.etcd;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.DiskFile;
import raftkv.storage.io.IoCause;

/** The bytes of a snapshot: a database, then its SHA-256 unless it is a member's own file. */
final class SnapshotBytes {
  private static final int BLOCK_BYTES = 512;
  private static final int DIGEST_BYTES = 32;
  private static final int PIECE_BYTES = 256 << 10;

  private final DiskFile file;
  private final long sizeBytes;

  SnapshotBytes(DiskFile file) throws IOException {
    this.file = file;
    this.sizeBytes = file.sizeBytes();
  }

  /** A database consists of whole blocks, so the length shows whether a checksum follows. */
  boolean hasChecksum() {
    return sizeBytes % BLOCK_BYTES == DIGEST_BYTES;
  }

  long databaseBytes() {
    return hasChecksum() ? sizeBytes - DIGEST_BYTES : sizeBytes;
  }

  void verifyChecksum() {
    MessageDigest digest = sha256();
    long end = databaseBytes();
    for (long offset = 0; offset < end; offset += PIECE_BYTES) {
      digest.update(read(offset, (int) Math.min(PIECE_BYTES, end - offset)));
    }
    boolean matches = MessageDigest.isEqual(digest.digest(), read(end, DIGEST_BYTES).array());
    Damage.unless(matches, end, "the SHA-256 checksum does not match");
  }

  /** Reads exactly {@code length} bytes into a new little-endian buffer. */
  ByteBuffer read(long offset, int length) {
    return read(offset, length, ByteBuffer.allocate(0));
  }

  /** The same, but takes the first bytes from {@code prefix} instead of reading them again. */
  ByteBuffer read(long offset, int length, ByteBuffer prefix) {
    ByteBuffer buffer = ByteBuffer.allocate(length).order(ByteOrder.LITTLE_ENDIAN).put(prefix);
    ByteBuffer rest = buffer.slice();
    try {
      int count = file.read(rest, offset + buffer.position());
      Damage.unless(count == rest.capacity(), offset, "the file is truncated");
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          "cannot read the etcd snapshot: " + IoCause.of(unreadable),
          unreadable);
    }
    return buffer.clear();
  }

  static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("SHA-256 is not available", impossible);
    }
  }
}

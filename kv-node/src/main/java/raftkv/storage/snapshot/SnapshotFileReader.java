package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.raft.Bytes;
import raftkv.storage.FileAccess;

/** Reads and verifies a snapshot file from its beginning to its end, a piece at a time. */
final class SnapshotFileReader implements AutoCloseable {
  /** Bytes read at a time. */
  static final int PIECE_BYTES = 256 << 10;

  private final DiskFile file;
  private final SnapshotParser parser;
  private long offset;

  /** Where the manifest of a checkpoint begins. */
  private long end = Long.MAX_VALUE;

  /** Takes over an open file, and closes it in the end. */
  SnapshotFileReader(DiskFile file, SnapshotParser parser) {
    this.file = file;
    this.parser = parser;
  }

  /**
   * Opens a snapshot that the store lists.
   *
   * @throws DamagedSnapshot if the file is missing
   * @throws StorageFailure if it cannot be opened for another reason, and may be intact
   */
  static DiskFile openStored(Disk disk, String name) throws DamagedSnapshot {
    try {
      return FileAccess.open(disk, name);
    } catch (StorageFailure unopened) {
      if (unopened.getCause() instanceof NoSuchFileException) {
        throw new DamagedSnapshot(0, "the file is missing");
      }
      throw unopened;
    }
  }

  /** Reads and verifies the rest of the file. */
  SnapshotParser.Verified verify() throws IOException, DamagedSnapshot {
    SnapshotParser.Verified verified = null;
    while (verified == null) {
      verified = step();
    }
    return verified;
  }

  /**
   * Reads header and footer only. That is enough for a file that is not needed now; it is verified
   * when it is sent.
   */
  static StoredSnapshot peek(DiskFile file, long sizeBytes) throws IOException, DamagedSnapshot {
    Manifest manifest = Manifest.read(file, sizeBytes);
    byte[] fixed = exactly(file, 0, SnapshotHeader.FIXED_BYTES);
    byte[] membership =
        exactly(file, SnapshotHeader.FIXED_BYTES, SnapshotHeader.membershipBytes(fixed));
    long footerAt =
        sizeBytes - (manifest == null ? 0 : manifest.sizeBytes()) - SnapshotFooter.SIZE_BYTES;
    SnapshotFooter footer =
        SnapshotFooter.decode(
            exactly(file, Math.max(0, footerAt), SnapshotFooter.SIZE_BYTES), footerAt);
    return StoredSnapshot.of(
        SnapshotHeader.decode(fixed, membership).meta(), footer.hash(), sizeBytes, manifest);
  }

  private static byte[] exactly(DiskFile file, long offset, int length)
      throws IOException, DamagedSnapshot {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    if (file.read(buffer, offset) != length) {
      throw new DamagedSnapshot(file.sizeBytes(), "the file is truncated");
    }
    return buffer.array();
  }

  /** Reads the next piece; returns the verified contents at the end of the file, else null. */
  SnapshotParser.@Nullable Verified step() throws IOException, DamagedSnapshot {
    end = offset == 0 ? sizeBytes() : end;
    Manifest manifest = offset == 0 ? Manifest.read(file, sizeBytes()) : null;
    if (manifest != null) {
      end = sizeBytes() - manifest.sizeBytes();
      parser.acceptHandles(manifest.files());
    }
    Bytes piece = next((int) Math.min(PIECE_BYTES, end - offset));
    return piece.length() == 0 ? parser.finish() : null;
  }

  /** The offset up to which the file was read. */
  long offset() {
    return offset;
  }

  /** The file's size. */
  long sizeBytes() throws IOException {
    return file.sizeBytes();
  }

  /** Reads and verifies the next bytes; returns no bytes at the end. */
  Bytes next(int maxBytes) throws IOException, DamagedSnapshot {
    Bytes piece = read(offset, maxBytes);
    parser.take(piece);
    offset += piece.length();
    return piece;
  }

  /** Verifies that the snapshot is complete. */
  SnapshotParser.Verified finish() throws DamagedSnapshot {
    return parser.finish();
  }

  /** Reads bytes without verifying them. */
  Bytes read(long from, int maxBytes) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(maxBytes);
    int count = file.read(buffer, from);
    return Bytes.wrap(buffer.array(), 0, count);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}

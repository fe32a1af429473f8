package raftkv.storage.snapshot;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.function.Supplier;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.ports.SnapshotFile;
import raftkv.ports.SnapshotStore.Saved;
import raftkv.ports.StateCapture;
import raftkv.ports.StateImage;
import raftkv.ports.StateReader;
import raftkv.raft.Bytes;
import raftkv.storage.FileAccess;
import raftkv.storage.io.IoCause;
import raftkv.storage.values.ValueFiles;

/**
 * A snapshot outside of a data directory. {@code etcdctl snapshot save} stores the same bytes with
 * an end of its own: zeros up to a multiple of 512 bytes, and the SHA-256 of everything before.
 */
public final class BackupFile {
  private static final int BLOCK_BYTES = 512;
  private static final int DIGEST_BYTES = 32;

  private BackupFile() {}

  /** A verified snapshot, and the state in it. */
  public record Contents(SnapshotFile file, StateImage image) {}

  /**
   * Reads a file, and verifies every byte of it.
   *
   * @param reader builds the state
   * @throws StorageFailure with {@link ExitCode#DAMAGED}, {@link ExitCode#NEWER_FORMAT}, or {@link
   *     ExitCode#UNAVAILABLE} if it cannot be read
   */
  public static Contents read(Disk disk, String name, StateReader reader) {
    try (DiskFile file = FileAccess.open(disk, name)) {
      if (Manifest.read(file, file.sizeBytes()) != null) {
        throw new StorageFailure(
            ExitCode.USAGE,
            disk.describe(name)
                + " is a checkpoint, not a backup: its large values are in other files. Restore from the whole data directory, or make a backup with 'kv-cli backup'");
      }
      SnapshotParser.Verified verified =
          verify(file, new SnapshotFileReader(file, new SnapshotParser(reader)));
      return new Contents(verified.file(), verified.image());
    } catch (DamagedSnapshot damaged) {
      boolean newer = damaged.reason() == DamagedSnapshot.Reason.NEWER_FORMAT;
      throw new StorageFailure(
          newer ? ExitCode.NEWER_FORMAT : ExitCode.DAMAGED,
          disk.describe(name) + ": " + damaged.getMessage());
    } catch (IOException unreadable) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          disk.describe(name) + " cannot be read: " + IoCause.of(unreadable),
          unreadable);
    }
  }

  /** Writes a state as the newest snapshot of a data directory. It is durable on return. */
  public static SnapshotFile write(
      ValueFiles values,
      StateCapture state,
      long term,
      Supplier<StateReader> checkers,
      Runnable betweenSteps) {
    SnapshotSaver saver =
        new SnapshotSaver(values, state, term, checkers, new Leftovers(values.disk()));
    Saved saved = saver.step();
    while (saved == null) {
      betweenSteps.run();
      saved = saver.step();
    }
    if (saved instanceof Saved.Durable durable) {
      return durable.file();
    }
    if (saved instanceof Saved.Failed failed) {
      throw failed.failure();
    }
    throw saved instanceof Saved.RanOut lacks
        ? new StorageFailure(
            ExitCode.UNAVAILABLE,
            "cannot write a snapshot to "
                + (values.disk().describe("") + ": " + lacks.shortage().condition()))
        : new StorageFailure(
            ExitCode.INVARIANT, "state hash mismatch in the snapshot just written");
  }

  /** Verifies a self-contained snapshot and etcd's trailer, if it has one, in a single pass. */
  static SnapshotParser.Verified verify(DiskFile file, SnapshotFileReader reading)
      throws IOException, DamagedSnapshot {
    long length = lengthIn(file);
    if (length == file.sizeBytes()) {
      return reading.verify();
    }
    MessageDigest digest = sha256();
    for (long at = 0; at < length; at += SnapshotFileReader.PIECE_BYTES) {
      Bytes piece = reading.next((int) Math.min(SnapshotFileReader.PIECE_BYTES, length - at));
      digest.update(piece.array(), piece.offset(), piece.length());
    }
    int padding = (int) (-length & (BLOCK_BYTES - 1));
    digest.update(bytes(file, length, padding));
    if (!Arrays.equals(digest.digest(), bytes(file, length + padding, DIGEST_BYTES))) {
      throw new DamagedSnapshot(length + padding, "SHA-256 checksum mismatch");
    }
    return reading.finish();
  }

  /** Returns the length of the snapshot in a file, without the end that etcd's clients need. */
  private static long lengthIn(DiskFile file) throws IOException {
    long sizeBytes = file.sizeBytes();
    long end = sizeBytes - DIGEST_BYTES;
    if (sizeBytes % BLOCK_BYTES != DIGEST_BYTES
        || end < BLOCK_BYTES
        || isFooterAt(file, sizeBytes)) {
      return sizeBytes;
    }
    for (long length = end; length > end - BLOCK_BYTES; length--) {
      if (isFooterAt(file, length)) {
        return length;
      }
    }
    return sizeBytes;
  }

  /** Whether a snapshot's footer ends there. It names its own offset. */
  private static boolean isFooterAt(DiskFile file, long end) throws IOException {
    long at = end - SnapshotFooter.SIZE_BYTES;
    try {
      return at >= 0
          && SnapshotFooter.decode(bytes(file, at, SnapshotFooter.SIZE_BYTES), at).offset() == at;
    } catch (DamagedSnapshot none) {
      return false;
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException("this Java has no SHA-256", impossible);
    }
  }

  private static byte[] bytes(DiskFile file, long offset, int length) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    file.read(buffer, offset);
    return buffer.array();
  }
}

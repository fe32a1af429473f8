package raftkv.admin.restore;

import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.raft.Bytes;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.QuietCleanup;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

/**
 * Holds the large values of a state while an archive is replayed. The system deletes the file
 * however the process ends.
 *
 * <p>It is addressed like a WAL, as consecutive segments of 1 GiB. A value may cross their borders.
 */
final class ScratchFile implements AutoCloseable {
  private static final long SEGMENT_BYTES = 1L << 30;
  private static final String REMEDY = "; choose another directory with " + ArchiveOptions.SCRATCH;

  private final Path directory;
  private final FileChannel file;

  /** Begins at 1, because the location 0 means that a value is not on disk. */
  private long end = 1;

  /** Creates the file, if the directory has room for that many bytes. */
  ScratchFile(Path directory, long maxBytes) {
    this.directory = directory;
    try {
      long free = Files.getFileStore(directory).getUsableSpace();
      if (free < maxBytes) {
        throw new StorageFailure(
            ExitCode.UNAVAILABLE,
            ("not enough scratch space in " + directory + ": " + Progress.megabytes(maxBytes))
                + (" needed, " + Progress.megabytes(free) + " free" + REMEDY));
      }
      // Windows lists the file until it is closed. With a dot, restore does not take it for data.
      Path path = Files.createTempFile(directory, ".kv-server-", ".scratch");
      this.file = FileChannel.open(path, READ, WRITE, DELETE_ON_CLOSE);
    } catch (IOException failure) {
      throw unusable(IoCause.of(failure));
    }
  }

  /** Appends a log entry, and returns its position as {@code LogStore.locate} would. */
  long appendEntry(Bytes bytes) {
    long position = end;
    try {
      Channels.newOutputStream(file.position(position))
          .write(bytes.array(), bytes.offset(), bytes.length());
    } catch (IOException failure) {
      throw unusable(IoCause.of(failure));
    }
    end += bytes.length();
    return ValueLocation.of(position / SEGMENT_BYTES, position % SEGMENT_BYTES);
  }

  /** Appends a value, and returns its {@link ValueLocation}. */
  long appendValue(byte[] value) {
    return ValueLocation.inLog(appendEntry(Bytes.wrap(value)), 0);
  }

  /** Forgets all values, and reuses their space. */
  void clear() {
    end = 1;
  }

  /** Returns a value from memory, or reads and verifies it. */
  byte[] read(ValueHandle handle) {
    Bytes cached = handle.cached();
    if (cached != null) {
      return cached.toByteArray();
    }
    long segment = ValueLocation.file(handle.location()) / ValueLocation.fileOfSegment(1);
    byte[] value = new byte[handle.length()];
    try {
      file.position(segment * SEGMENT_BYTES + ValueLocation.offset(handle.location()));
      new DataInputStream(Channels.newInputStream(file)).readFully(value);
    } catch (IOException failure) {
      throw unusable(IoCause.of(failure));
    }
    if (ValueHandle.checksumOf(Bytes.wrap(value)) != handle.checksum()) {
      throw unusable("checksum mismatch");
    }
    return value;
  }

  private StorageFailure unusable(String cause) {
    return new StorageFailure(
        ExitCode.UNAVAILABLE, "cannot use a scratch file in " + directory + ": " + cause + REMEDY);
  }

  @Override
  public void close() {
    QuietCleanup.close(file);
  }
}

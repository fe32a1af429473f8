package raftkv.admin.restore;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;
import static raftkv.command.UsageException.check;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;
import raftkv.command.Progress;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.os.OperatingSystem;
import raftkv.raft.Check;
import raftkv.storage.io.QuietCleanup;

/**
 * A new file that only its owner may read, and that gets its name once it is complete and durable.
 * Until then it is {@code NAME.partial}, which a failure or a signal removes.
 */
final class OutputFile implements AutoCloseable {
  static final String INTERRUPTED = "interrupted: no file was written";

  private final Path path;
  private final Path partial;
  private final Path directory;
  private @Nullable FileChannel channel;
  private boolean ended;

  /** Checks that the file can be created, but creates nothing yet. */
  OutputFile(Path path) {
    check(!Files.exists(path, LinkOption.NOFOLLOW_LINKS), path + " already exists");
    this.path = path;
    this.partial = path.resolveSibling(path.getFileName() + ".partial");
    this.directory = Check.present(path.toAbsolutePath().getParent(), "the root exists");
    check(
        !Files.exists(partial, LinkOption.NOFOLLOW_LINKS),
        partial + " already exists: delete it, unless another run is still writing it");
    if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, directory + " is not a writable directory");
    }
  }

  Path directory() {
    return directory;
  }

  /** Creates the partial file, if the disk has room for that many bytes. */
  synchronized FileChannel create(long bytes) throws IOException {
    stopIfEnded();
    long free = Files.getFileStore(directory).getUsableSpace();
    if (free < bytes) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE,
          ("not enough disk space for " + path + ": " + Progress.megabytes(bytes) + " needed, ")
              + (Progress.megabytes(free) + " free"));
    }
    channel =
        FileChannel.open(
            partial, EnumSet.of(CREATE_NEW, READ, WRITE), OperatingSystem.privateFile());
    return channel;
  }

  /** Gives the file its name. Fails if another file has taken it meanwhile. */
  void complete(FileChannel created) throws IOException {
    // Outside the lock, so that a signal need not wait for the disk.
    created.force(true);
    synchronized (this) {
      stopIfEnded();
      Files.move(partial, path);
      ended = true;
    }
    OperatingSystem.syncDirectory(directory);
  }

  private void stopIfEnded() {
    if (ended) {
      throw new StorageFailure(ExitCode.UNAVAILABLE, INTERRUPTED);
    }
  }

  /**
   * Removes the partial file, and returns false if the file was already completed or abandoned. Any
   * thread may call it.
   */
  synchronized boolean abandon() {
    if (ended) {
      return false;
    }
    ended = true;
    if (channel != null) {
      QuietCleanup.close(() -> Files.delete(partial));
    }
    return true;
  }

  @Override
  public synchronized void close() {
    abandon();
    QuietCleanup.close(channel);
  }
}

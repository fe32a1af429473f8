package raftkv.storage;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;

/**
 * A lock of the operating system on a file. It ends with the process, so that an old lock file does
 * not keep a new process out. The file is never deleted: otherwise one process could lock the
 * deleted file while another creates and locks a new one (safety rule 8.7).
 */
final class HeldLock implements Disk.Lock {
  /**
   * The files that this process has locked, shared by all threads. On POSIX, closing any descriptor
   * of a file drops the process's lock on it, so a second attempt in this process must not even
   * open the file.
   */
  private static final Set<Path> HELD = ConcurrentHashMap.newKeySet();

  private final Path file;
  private final FileChannel channel;
  private final FileLock lock;

  private HeldLock(Path file, FileChannel channel, FileLock lock) {
    this.file = file;
    this.channel = channel;
    this.lock = lock;
  }

  static @Nullable HeldLock tryTake(Path name) throws IOException {
    Path file = realPath(name);
    if (!HELD.add(file)) {
      return null;
    }
    HeldLock taken = null;
    try {
      taken = lock(file);
    } finally {
      if (taken == null) {
        HELD.remove(file);
      }
    }
    return taken;
  }

  /** Resolves symbolic links: several paths may lead to the same file. */
  private static Path realPath(Path name) throws IOException {
    Path directory = name.toAbsolutePath().getParent();
    Path plain = name.getFileName();
    return directory == null || plain == null ? name : directory.toRealPath().resolve(plain);
  }

  private static @Nullable HeldLock lock(Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(
            file,
            EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            FileDisk.FILE_MODE);
    HeldLock taken = null;
    try {
      FileLock lock = channel.tryLock();
      taken = lock == null ? null : new HeldLock(file, channel, lock);
    } finally {
      if (taken == null) {
        channel.close();
      }
    }
    return taken;
  }

  @Override
  public void release() throws IOException {
    try (channel) {
      lock.release();
    } finally {
      HELD.remove(file);
    }
  }
}

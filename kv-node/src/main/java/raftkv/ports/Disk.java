package raftkv.ports;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.DirectoryNotForced;
import raftkv.errors.Shortage;

/**
 * A node's data directory. The log, the snapshots and the identity use files only through this
 * interface, so that the simulator can replace it by a disk in memory that crashes between any two
 * calls.
 *
 * <p>Names are plain file names without a path. A change is durable only after a force: {@link
 * DiskFile#force} for contents, {@link #forceDirectory} for created, renamed and deleted names
 * (safety rule 8.1). Several threads may use the disk, but only one at a time may use a file. These
 * threads must not be interrupted: an interrupt closes the file (safety rule 8.5).
 *
 * <p>A call that failed because of a {@link Shortage} may be repeated. Any other {@link
 * IOException} ends the node. A failed force is never repeated, not even after a shortage: the
 * operating system may have dropped the bytes, and the next force would succeed without them
 * (safety rule 6.10).
 */
public interface Disk {
  /** The names of all plain files, in ascending order. */
  List<String> list() throws IOException;

  boolean exists(String name) throws IOException;

  /** Creates an empty file for reading and writing; fails if it exists. */
  DiskFile create(String name) throws IOException;

  /**
   * Opens a file for reading and writing; throws {@link NoSuchFileException} if it does not exist.
   */
  DiskFile open(String name) throws IOException;

  /**
   * Opens a file for reads that bypass the page cache, so that they find damage on the device. Such
   * reads are slow. They are ordinary ones if there is a {@link #directIoProblem}.
   */
  default DiskFile openDirect(String name) throws IOException {
    return open(name);
  }

  /** Why {@link #openDirect} has had to use the page cache, or null. Does not block. */
  default @Nullable String directIoProblem() {
    return null;
  }

  /** Renames a file atomically; replaces a file that has the new name. */
  void rename(String from, String to) throws IOException;

  /** Deletes a file; fails if it does not exist. */
  void delete(String name) throws IOException;

  /**
   * Makes created, renamed and deleted names durable. Needs no file descriptor.
   *
   * @throws DirectoryNotForced for any cause. Every later call, on any thread, throws it too
   */
  void forceDirectory() throws DirectoryNotForced;

  /**
   * Locks a file exclusively, until {@link Lock#release} or the end of the process. Creates the
   * file if it does not exist; nothing deletes it.
   *
   * @return null if the file is locked already, by this process or another
   */
  @Nullable Lock tryLock(String name) throws IOException;

  /** The free space of the disk; {@link Long#MAX_VALUE} if it is not known. */
  long freeSpaceBytes();

  /** The size of the disk, or of the quota; {@link Long#MAX_VALUE} if it is not known. */
  default long volumeBytes() {
    return Long.MAX_VALUE;
  }

  /** The path of the file, for messages. */
  String describe(String name);

  /** An exclusive lock on a file. */
  interface Lock {
    /** Releases the lock. Does not delete the file. */
    void release() throws IOException;
  }
}

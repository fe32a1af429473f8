package raftkv.storage;

import java.io.IOException;
import java.util.List;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.DiskFile;
import raftkv.storage.io.IoCause;
import raftkv.storage.io.Shortages;

/**
 * Opens files in the data directory, and tells damage from missing access. A file that cannot be
 * opened, for lack of rights or file descriptors, may be intact. Only a failed read in an open file
 * is damage, unless a shortage caused it.
 */
public final class FileAccess {
  private FileAccess() {}

  /**
   * Opens an existing file.
   *
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if it cannot be opened
   */
  public static DiskFile open(Disk disk, String name) {
    try {
      return disk.open(name);
    } catch (IOException e) {
      throw denied(disk.describe(name), e);
    }
  }

  /**
   * The size of an open file.
   *
   * @param file its full name
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if the system does not say
   */
  public static long sizeBytes(DiskFile open, String file) {
    try {
      return open.sizeBytes();
    } catch (IOException e) {
      throw denied(file, e);
    }
  }

  /**
   * The names of all files.
   *
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if the directory cannot be read
   */
  public static List<String> list(Disk disk) {
    try {
      return disk.list();
    } catch (IOException e) {
      throw denied(disk.describe(""), e);
    }
  }

  /**
   * Called after a failed read of an open file; returns if the file is damaged.
   *
   * @param file its full name
   * @throws StorageFailure with {@link ExitCode#UNAVAILABLE} if a shortage was the cause
   */
  public static void refuseIfShort(String file, IOException unreadable) {
    if (Shortages.of(unreadable) != null) {
      throw new StorageFailure(
          ExitCode.UNAVAILABLE, file + " cannot be read: " + IoCause.of(unreadable), unreadable);
    }
  }

  private static StorageFailure denied(String file, IOException cause) {
    return new StorageFailure(
        ExitCode.UNAVAILABLE, file + " cannot be opened: " + IoCause.of(cause), cause);
  }
}

package raftkv.storage.io;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;

/** Closes and deletes unfinished files. Errors are ignored, since nothing reads these files. */
public final class QuietCleanup {
  private QuietCleanup() {}

  /** Returns whether the file is gone. */
  public static boolean delete(Disk disk, String unfinished) {
    try {
      if (disk.exists(unfinished)) {
        disk.delete(unfinished);
      }
      return true;
    } catch (IOException e) {
      // The file is deleted at the next start, or before the next file of that name is created.
      return false;
    }
  }

  public static void close(@Nullable AutoCloseable file) {
    if (file == null) {
      return;
    }
    try {
      file.close();
    } catch (Exception e) {
      // The contents are not needed any more.
      return;
    }
  }
}

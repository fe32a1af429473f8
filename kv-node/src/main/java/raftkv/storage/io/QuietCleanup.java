package raftkv.storage.io;

import java.io.IOException;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Disk;

/** Closes and deletes unfinished files. Errors are ignored, since nothing reads these files. */
public final class QuietCleanup {
  private QuietCleanup() {}

  public static void delete(Disk disk, String unfinished) {
    try {
      if (disk.exists(unfinished)) {
        disk.delete(unfinished);
      }
    } catch (IOException e) {
      // The file is deleted at the next start, or before the next file of that name is created.
      return;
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

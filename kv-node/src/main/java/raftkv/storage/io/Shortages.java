package raftkv.storage.io;

import java.io.IOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;

/**
 * Tells a shortage, which passes, from a broken disk. Java does not give error codes, only the
 * system's messages, so these decide; the launchers set a locale in which they are English. An
 * unknown message is not a shortage, even if the disk is nearly full: a broken disk must end the
 * node.
 */
public final class Shortages {
  private Shortages() {}

  /** What the failed call ran out of, or null if it failed for another reason. */
  public static @Nullable Shortage of(IOException error) {
    String words =
        error instanceof FileSystemException file ? file.getReason() : error.getMessage();
    return words == null ? null : of(words);
  }

  private static @Nullable Shortage of(String words) {
    return switch (words) {
      case "No space left on device", // ENOSPC
          "Disk quota exceeded", // EDQUOT in glibc
          "Quota exceeded", // in musl
          "Disc quota exceeded" -> // in macOS
          Shortage.ROOM;
      case "Too many open files", // EMFILE in glibc
          "No file descriptors available", // in musl
          "Too many open files in system" -> // ENFILE
          Shortage.DESCRIPTORS;
      case "Cannot allocate memory", // ENOMEM in glibc
          "Out of memory" -> // in musl
          Shortage.MEMORY;
      default -> null;
    };
  }
}

package raftkv.storage.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Shortage;

/**
 * Tells a shortage, which passes, from a broken disk. Java does not give error codes, only the
 * system's messages, so these decide. An unknown message is not a shortage, even if the disk is
 * nearly full: a broken disk must end the node.
 *
 * <p>The launchers set a locale in which the messages are English. An embedded node has the locale
 * of its program, in which glibc translates them. So a message is also compared with that of a call
 * that can fail for one reason only. No such call exists for an exceeded quota.
 */
public final class Shortages {
  private Shortages() {}

  /** What the failed call ran out of, or null if it failed for another reason. */
  public static @Nullable Shortage of(IOException error) {
    String words = wordsOf(error);
    if (words == null) {
      return null;
    }
    Shortage english = inEnglish(words);
    return english != null ? english : translated(words);
  }

  private static @Nullable String wordsOf(IOException error) {
    return error instanceof FileSystemException file ? file.getReason() : error.getMessage();
  }

  private static @Nullable Shortage translated(String words) {
    if (words.equals(failureOfWritingTo(Path.of("/dev/null")))) {
      return Shortage.DESCRIPTORS;
    }
    return words.equals(failureOfWritingTo(Path.of("/dev/full"))) ? Shortage.ROOM : null;
  }

  private static @Nullable String failureOfWritingTo(Path device) {
    try (FileChannel channel = FileChannel.open(device, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(1));
      return null;
    } catch (IOException failure) {
      return wordsOf(failure);
    }
  }

  private static @Nullable Shortage inEnglish(String words) {
    return switch (words) {
      case "No space left on device", // ENOSPC
          "Disk quota exceeded", // EDQUOT in glibc
          "Quota exceeded", // in musl
          "Disc quota exceeded", // in macOS
          "There is not enough space on the disk" -> // in Windows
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

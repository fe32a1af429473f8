package raftkv.storage.io;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;

/** Describes an {@link IOException} in a few words. Java's own message is often only a path. */
public final class IoCause {
  private IoCause() {}

  /** The cause, never empty. */
  public static String of(IOException cause) {
    if (cause instanceof AccessDeniedException) {
      return "permission denied";
    }
    if (cause instanceof NoSuchFileException) {
      return cause.getMessage() + " does not exist";
    }
    if (cause instanceof FileAlreadyExistsException) {
      return "file already exists";
    }
    if (cause instanceof ClosedByInterruptException) {
      return "the writing thread was interrupted";
    }
    if (cause instanceof FileSystemException file && file.getReason() != null) {
      return String.valueOf(file.getReason());
    }
    String message = cause.getMessage();
    String name = cause.getClass().getSimpleName();
    return message == null ? name : message + " (" + name + ")";
  }
}

package raftkv.cli.common;

import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/** Describes an I/O error. For the most common ones, Java's own message is only a path. */
public final class FileError {
  private FileError() {}

  public static String describe(Throwable error) {
    if (error instanceof UncheckedIOException && error.getCause() != null) {
      return describe(error.getCause());
    }
    return error.getMessage() + missingReason(error);
  }

  private static String missingReason(Throwable error) {
    if (error instanceof NoSuchFileException) {
      return ": no such file or directory";
    }
    if (error instanceof AccessDeniedException) {
      return ": permission denied";
    }
    if (error instanceof NotDirectoryException) {
      return ": not a directory";
    }
    return error instanceof FileAlreadyExistsException ? ": already exists" : "";
  }
}

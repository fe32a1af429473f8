package raftkv.archive;

import java.io.IOException;
import java.nio.file.Path;

/** A file of an archive cannot be used. */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Problem.Kind kind;
  private final String fileName;

  ArchiveException(Problem.Kind kind, Path file, String what) {
    super(file + " " + what);
    this.kind = kind;
    this.fileName = String.valueOf(file.getFileName());
  }

  static ArchiveException damaged(Path file, String reason) {
    return new ArchiveException(Problem.Kind.DAMAGED, file, "is damaged: " + reason);
  }

  static ArchiveException truncated(Path file, long sizeBytes) {
    return new ArchiveException(
        Problem.Kind.DAMAGED, file, "is truncated: it ends after " + sizeBytes + " bytes");
  }

  static ArchiveException newer(Path file, int format) {
    return new ArchiveException(
        Problem.Kind.NEWER_FORMAT, file, "has format " + format + ", which needs a newer version");
  }

  public Problem problem() {
    return new Problem(kind, String.valueOf(getMessage()));
  }

  public String fileName() {
    return fileName;
  }
}

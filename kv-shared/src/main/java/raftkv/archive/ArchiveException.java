package raftkv.archive;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Function;

/** A file of an archive cannot be used. */
public final class ArchiveException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Problem.Kind kind;
  private final String file;
  private final String what;

  ArchiveException(Problem.Kind kind, Path file, String what) {
    super(file + " " + what);
    this.kind = kind;
    this.file = file.toString();
    this.what = what;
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

  /** The same, with another name for the file, such as the URL from which it was downloaded. */
  public Problem problem(Function<Path, String> names) {
    return new Problem(kind, names.apply(Path.of(file)) + " " + what);
  }

  public String fileName() {
    return String.valueOf(Path.of(file).getFileName());
  }
}

package raftkv.command;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import raftkv.archive.ArchiveException;
import raftkv.ports.Disk;
import raftkv.storage.ReadOnlyDisk;
import raftkv.storage.io.IoCause;

/**
 * Tells the operator what a tool is reading. It reports the progress of a long run every few
 * seconds, and knows the names of the files.
 */
public final class Progress {
  public static final long INTERVAL_NANOS = 5_000_000_000L;
  private static final long MEGABYTE = 1_000_000;

  private final Consumer<String> lines;
  private final LongSupplier clock;
  private Function<Path, String> names = Path::toString;
  private String phase = "reading";
  private long totalBytes;
  private long readBytes;
  private long reportedNanos;

  public Progress(Consumer<String> lines, LongSupplier clock) {
    this.lines = lines;
    this.clock = clock;
    this.reportedNanos = clock.getAsLong();
  }

  /** Opens a directory whose reads count as progress. */
  public Disk reading(Path directory) {
    return new ReadOnlyDisk(directory, this::advance, this::nameOf);
  }

  /** What messages call a file or directory: its path, or the URL of a download. */
  public String nameOf(Path path) {
    return names.apply(path);
  }

  /** The cause of a failure, with that name of its file. */
  public String describe(IOException failure) {
    if (failure instanceof NoSuchFileException missing && missing.getFile() != null) {
      return nameOf(Path.of(missing.getFile())) + " does not exist";
    }
    return failure instanceof ArchiveException unusable
        ? unusable.problem(names).message()
        : IoCause.of(failure);
  }

  public void nameFilesBy(Function<Path, String> newNames) {
    names = newNames;
  }

  /** Begins a phase that reads about that many bytes; 0 if unknown. */
  public void begin(String nextPhase, long expectedBytes) {
    phase = nextPhase;
    totalBytes = expectedBytes;
    readBytes = 0;
  }

  public void advance(long bytes) {
    // A phase may read some bytes twice.
    readBytes = totalBytes == 0 ? readBytes + bytes : Math.min(totalBytes, readBytes + bytes);
    long now = clock.getAsLong();
    if (now - reportedNanos >= INTERVAL_NANOS) {
      reportedNanos = now;
      String total = totalBytes < readBytes ? "" : " of " + megabytes(totalBytes);
      lines.accept(phase + (readBytes == 0 ? "" : ": " + megabytes(readBytes) + total));
    }
  }

  /** Prints a line at once. */
  public void note(String line) {
    lines.accept(line);
  }

  /** The clock, for a tool that reports how long it took. */
  public long nowNanos() {
    return clock.getAsLong();
  }

  public static String megabytes(long bytes) {
    return String.format(Locale.ROOT, "%,d MB", bytes / MEGABYTE);
  }
}

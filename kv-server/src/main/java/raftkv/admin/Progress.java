package raftkv.admin;

import java.nio.file.Path;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import raftkv.ports.Disk;
import raftkv.storage.ReadOnlyDisk;

/**
 * Tells the operator what a tool is reading. It reports the progress of a long run every few
 * seconds, and knows the names of the files.
 */
final class Progress {
  static final long INTERVAL_NANOS = 5_000_000_000L;
  private static final long MEGABYTE = 1_000_000;

  private final Consumer<String> lines;
  private final LongSupplier clock;
  private Function<Path, String> names = Path::toString;
  private String phase = "reading";
  private long totalBytes;
  private long readBytes;
  private long reportedNanos;

  Progress(Consumer<String> lines, LongSupplier clock) {
    this.lines = lines;
    this.clock = clock;
    this.reportedNanos = clock.getAsLong();
  }

  /** Opens a directory whose reads count as progress. */
  Disk reading(Path directory) {
    return new ReadOnlyDisk(directory, this::advance, this::nameOf);
  }

  /** What messages call a file or directory: its path, or the URL of a download. */
  String nameOf(Path path) {
    return names.apply(path);
  }

  void nameFilesBy(Function<Path, String> newNames) {
    names = newNames;
  }

  /** Begins a phase that reads about that many bytes; 0 if unknown. */
  void begin(String nextPhase, long expectedBytes) {
    phase = nextPhase;
    totalBytes = expectedBytes;
    readBytes = 0;
  }

  void advance(long bytes) {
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
  void note(String line) {
    lines.accept(line);
  }

  /** The clock, for a tool that reports how long it took. */
  long nowNanos() {
    return clock.getAsLong();
  }

  static String megabytes(long bytes) {
    return String.format(Locale.ROOT, "%,d MB", bytes / MEGABYTE);
  }
}

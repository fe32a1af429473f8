package raftkv.bench.machine;

import java.io.File;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;

/** Measures once a second how much data each server keeps on disk, on its own thread. */
public final class DiskUse implements AutoCloseable {
  private static final long GAP_MILLIS = 1_000;

  private final Map<Path, Long> mostBytes = new LinkedHashMap<>();
  private final Timer timer = new Timer("bench-disk", true);

  /** Starts measuring these directories. */
  public DiskUse(List<Path> directories) {
    directories.forEach(directory -> mostBytes.put(directory, 0L));
    TimerTask look =
        new TimerTask() {
          @Override
          public void run() {
            look();
          }
        };
    timer.schedule(look, 0, GAP_MILLIS);
  }

  private synchronized void look() {
    mostBytes.replaceAll((directory, most) -> Math.max(most, bytesIn(directory)));
  }

  /** The current and the largest size of each directory. */
  public synchronized List<String> describe() {
    look();
    return mostBytes.entrySet().stream()
        .map(
            entry ->
                String.format(
                    Locale.ROOT,
                    "%s: %d MiB, %d MiB at most",
                    entry.getKey().getFileName(),
                    bytesIn(entry.getKey()) >> 20,
                    entry.getValue() >> 20))
        .toList();
  }

  /** The total size of the files. Files that are deleted meanwhile count as empty. */
  public static long bytesIn(Path directory) {
    File[] files = directory.toFile().listFiles();
    long bytes = 0;
    for (File file : files == null ? new File[0] : files) {
      bytes += file.isDirectory() ? bytesIn(file.toPath()) : file.length();
    }
    return bytes;
  }

  @Override
  public void close() {
    timer.cancel();
  }
}

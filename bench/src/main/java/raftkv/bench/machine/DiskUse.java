package raftkv.bench.machine;

import java.io.File;
import java.nio.file.Path;

/** Measures how much data a server keeps on disk. */
public final class DiskUse {
  private DiskUse() {}

  /** The total size of the files. Files that are deleted meanwhile count as empty. */
  public static long bytesIn(Path directory) {
    File[] files = directory.toFile().listFiles();
    long bytes = 0;
    for (File file : files == null ? new File[0] : files) {
      bytes += file.isDirectory() ? bytesIn(file.toPath()) : file.length();
    }
    return bytes;
  }
}

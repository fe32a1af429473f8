package raftkv.storage.values;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;

/** Trades disk space against copying: the more garbage is tolerated, the less data has to move. */
final class ReclaimPolicy {
  /** Under uniform updates, this copies about half a byte per byte written. */
  private static final double SPACE_FACTOR = 1.6;

  private static final double TIGHT_SPACE_FACTOR = 1.15;

  /** Garbage of this many files is never worth copying for, unless the disk is nearly full. */
  private static final long SPARE_FILES = 4;

  /** Regular checkpoints stay within twice the live data and this many files. */
  private static final long EXCESS_FILES = 16;

  /** However large the store is, this much garbage may be what keeps its disk full. */
  private static final long MAX_GARBAGE_ON_FULL_DISK = 1 << 20;

  private ReclaimPolicy() {}

  /** The total size of the value files below which nothing is reclaimed. */
  private static double tightSize(long liveBytes, boolean diskFull) {
    double size = TIGHT_SPACE_FACTOR * liveBytes;
    return diskFull ? Math.min(size, (double) liveBytes + MAX_GARBAGE_ON_FULL_DISK) : size;
  }

  static boolean hasExcess(ValueFiles files, long liveBytes, boolean diskFull) {
    long size = files.totalBytes();
    if (diskFull) {
      return size > tightSize(liveBytes, true);
    }
    long margin = EXCESS_FILES * files.fileBytes();
    // A nearly full disk would reject writes before the next regular checkpoint is due.
    boolean urgent =
        files.lastUnreservedBytes() < margin
            && size > tightSize(liveBytes, false) + MAX_GARBAGE_ON_FULL_DISK;
    return !files.references().hasTransfers() && (urgent || size > 2 * liveBytes + margin);
  }

  /**
   * Chooses the files to evacuate, emptiest first. Files that are being sent cannot be deleted, so
   * copying from them would only take more space.
   *
   * @param liveBytes the bytes in use, by file
   * @param freeBytes the disk space that the copies may take
   */
  static Set<Long> victims(ValueFiles files, SortedMap<Long, Long> liveBytes, long freeBytes) {
    record Usage(long file, long size, long live) {}
    List<Usage> candidates =
        liveBytes.entrySet().stream()
            .map(file -> new Usage(file.getKey(), files.sizeOf(file.getKey()), file.getValue()))
            .filter(usage -> usage.size > 0 && !files.references().isBeingSent(usage.file))
            .sorted(Comparator.comparingDouble(usage -> (double) usage.live / usage.size))
            .toList();
    long size = candidates.stream().mapToLong(Usage::size).sum();
    long live = candidates.stream().mapToLong(Usage::live).sum();
    long missingBytes = live / 3 + EXCESS_FILES * files.fileBytes() - freeBytes;
    double relaxed = SPACE_FACTOR * live + SPARE_FILES * files.fileBytes();
    boolean diskFull = files.unreservedBytes() < SPARE_FILES * files.fileBytes();
    double target =
        Math.max(tightSize(live, diskFull), Math.min(relaxed, (double) size - missingBytes));

    // Half of the free space is left to the WAL, which keeps growing meanwhile.
    long budget = Math.max(freeBytes / 2, Math.min(freeBytes, files.fileBytes()));
    Set<Long> victims = new LinkedHashSet<>();
    for (Usage usage : candidates) {
      if (size > target && usage.live <= budget && usage.size > TIGHT_SPACE_FACTOR * usage.live) {
        victims.add(usage.file);
        size -= usage.size - usage.live;
        budget -= usage.live;
      }
    }
    return victims;
  }
}

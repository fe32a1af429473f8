package raftkv.storage.values;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import raftkv.ports.DiskBudget;

/**
 * Trades disk space against copying: the more garbage is tolerated, the less data has to move.
 *
 * <pre>
 *   disk     files are packed down to         a file is copied if its dead part exceeds
 *   ample    1.6 times the live data          13%
 *   filling  1.15 times the live data         13%
 *   tight    the live data and 1/16 file      2%
 * </pre>
 *
 * <p>A copy contains no garbage, so packing ends by itself, and copies at most 50 bytes for each
 * byte that it frees.
 */
final class ReclaimPolicy {
  /** Under uniform updates, this copies about half a byte per byte written. */
  private static final double SPACE_FACTOR = 1.6;

  private static final double FILLING_SPACE_FACTOR = 1.15;
  private static final double TIGHT_SPACE_FACTOR = 1.02;

  /** Garbage of this many files is never worth copying for, unless the disk is nearly full. */
  private static final long SPARE_FILES = 4;

  /** Regular checkpoints stay within twice the live data and this many files. */
  private static final long EXCESS_FILES = 16;

  /** Files under half the full size are merged once there are more than this many. */
  private static final int MAX_SMALL_FILES = 8;

  /** A file's size, and the size of the live values in it. */
  record Usage(long file, long size, long live) {}

  private ReclaimPolicy() {}

  /** The total size of the value files below which nothing is reclaimed. */
  private static double packedSize(DiskBudget disk, long liveBytes, boolean tight) {
    double size = FILLING_SPACE_FACTOR * liveBytes;
    return tight ? Math.min(size, (double) liveBytes + negligibleBytes(disk)) : size;
  }

  /** However large the store is, more garbage than this may be what keeps its disk full. */
  private static long negligibleBytes(DiskBudget disk) {
    return disk.fileBytes() / 16;
  }

  /** Whether files of this total size have enough garbage for a checkpoint that is not due. */
  static boolean hasExcess(DiskBudget disk, long size, long liveBytes, boolean diskFull) {
    if (diskFull || disk.isShort()) {
      return size > packedSize(disk, liveBytes, true);
    }
    long margin = EXCESS_FILES * disk.fileBytes();
    // A nearly full disk would reject writes before the next regular checkpoint is due.
    boolean urgent =
        disk.unreservedBytes() < margin
            && size > packedSize(disk, liveBytes, false) + negligibleBytes(disk);
    return urgent || size > 2 * liveBytes + margin;
  }

  /** Chooses the files to evacuate: the emptiest first, and then the small ones. */
  static Set<Long> victims(DiskBudget disk, List<Usage> files) {
    List<Usage> candidates =
        files.stream()
            .sorted(Comparator.comparingDouble(usage -> (double) usage.live / usage.size))
            .toList();
    long size = files.stream().mapToLong(Usage::size).sum();
    double target = targetSize(disk, size, files.stream().mapToLong(Usage::live).sum());
    double factor = disk.isTight() ? TIGHT_SPACE_FACTOR : FILLING_SPACE_FACTOR;
    boolean merges = files.stream().filter(usage -> isSmall(disk, usage)).count() > MAX_SMALL_FILES;
    long budget = disk.copyBytes();
    Set<Long> victims = new LinkedHashSet<>();
    for (Usage usage : candidates) {
      boolean wasteful = size > target && usage.size > factor * usage.live;
      if (usage.live <= budget && (wasteful || (merges && isSmall(disk, usage)))) {
        victims.add(usage.file);
        size -= usage.size - usage.live;
        budget -= usage.live;
      }
    }
    return victims;
  }

  /** Aims to keep a third of the live size free. */
  private static double targetSize(DiskBudget disk, long size, long live) {
    long missingBytes = live / 3 + EXCESS_FILES * disk.fileBytes() - disk.unreservedBytes();
    double relaxed = SPACE_FACTOR * live + SPARE_FILES * disk.fileBytes();
    return Math.max(
        packedSize(disk, live, disk.isTight()), Math.min(relaxed, (double) size - missingBytes));
  }

  private static boolean isSmall(DiskBudget disk, Usage usage) {
    return usage.size < disk.fileBytes() / 2;
  }
}

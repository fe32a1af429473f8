package raftkv.values;

import raftkv.ports.LogStore;

/**
 * The position of a value on this node's disk, packed into a long: a file id, then an offset. WAL
 * segment n has id 2n. Odd ids belong to files that contain only values.
 */
public final class ValueLocation {
  /** Not on disk. */
  public static final long NONE = 0;

  private ValueLocation() {}

  public static long of(long file, long offset) {
    return file << Integer.SIZE | offset;
  }

  /** The location of a value inside a log entry that {@link LogStore#locate} has found. */
  public static long inLog(long entry, int offsetInEntry) {
    return of(fileOfSegment(file(entry)), offset(entry) + offsetInEntry);
  }

  public static long fileOfSegment(long segment) {
    return 2 * segment;
  }

  public static long file(long location) {
    return location >>> Integer.SIZE;
  }

  public static long offset(long location) {
    return location & 0xFFFF_FFFFL;
  }
}

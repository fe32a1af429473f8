package raftkv.node.turn;

import raftkv.raft.Check;

/**
 * How much of the log is kept although a snapshot covers it (ADR 61).
 *
 * @param retainedBytes the size of the entries before the newest snapshot that are kept for members
 *     that lag
 * @param pinnedBytes the size of the log's files that a member may pin while it receives a snapshot
 *     and catches up
 */
public record LogPolicy(long retainedBytes, long pinnedBytes) {
  /** The documented defaults. */
  public static final LogPolicy DEFAULT = new LogPolicy(32L << 20, 4L << 30);

  /** Releases that know only lower levels load the whole log into memory when they start. */
  private static final int LONG_LOG_LEVEL = 3;

  public LogPolicy {
    Check.that(retainedBytes >= 0 && pinnedBytes >= 0, "log sizes are not negative");
  }

  /** Whether the log may be larger than the heap at that level of the state. */
  public static boolean mayExceedHeap(int level) {
    return level >= LONG_LOG_LEVEL;
  }

  public LogPolicy withRetainedBytes(long bytes) {
    return new LogPolicy(bytes, pinnedBytes);
  }
}

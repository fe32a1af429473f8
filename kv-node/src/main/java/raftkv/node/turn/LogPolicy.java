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

  public LogPolicy {
    Check.that(retainedBytes >= 0 && pinnedBytes >= 0, "log sizes are not negative");
  }

  public LogPolicy withRetainedBytes(long bytes) {
    return new LogPolicy(bytes, pinnedBytes);
  }
}

package raftkv.node.turn;

import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;

/**
 * Decides when a node writes a snapshot (ADR 61). Sizes are in bytes, times in nanoseconds. Log
 * bytes are the size of the entries; the log's files are larger and have their own limits.
 *
 * @param minFileBytes a snapshot is also due when the log's files reach the due size of entries,
 *     but at least this size
 * @param heapBytes the heap for the state, and for old entries that a running snapshot still needs
 * @param interval snapshots are taken at multiples of this index, because every replica sends its
 *     state hash there; if that takes too long, at any index
 * @param confirmNanos how long a captured state waits until a majority has the same hash
 * @param retryNanos the time before the next attempt after a failed one
 * @param checkpoints when a snapshot is due
 */
public record SnapshotPolicy(
    long minFileBytes,
    long heapBytes,
    long interval,
    long confirmNanos,
    long retryNanos,
    Checkpoints checkpoints) {
  /**
   * A checkpoint is due after {@code growth} times its last size in log, at least {@code minBytes}.
   *
   * @param maxPinnedBytes lowers {@link #captureBytes}, so that a tiny state can reach it
   */
  public record Checkpoints(long minBytes, int growth, long maxPinnedBytes) {
    public Checkpoints(long minBytes, int growth) {
      this(minBytes, growth, Long.MAX_VALUE);
    }
  }

  private static final long SECOND = 1_000_000_000L;
  private static final int GROWTH = 2;

  /**
   * The allowed ratio of file size to entry size. It is higher than under constant load, so that
   * the limit does not slow writes down. It is much lower than with rare writes, which have an idle
   * marker each.
   */
  private static final long FILE_FACTOR = 4;

  /** The documented defaults. */
  public static final SnapshotPolicy DEFAULT =
      new SnapshotPolicy(
          128L << 20,
          Long.MAX_VALUE,
          1_024,
          2 * SECOND,
          SECOND,
          new Checkpoints(128L << 20, GROWTH));

  public SnapshotPolicy {
    Check.that(interval > 0 && confirmNanos > 0 && retryNanos > 0, "intervals are positive");
  }

  /** The same policy for that heap. */
  public SnapshotPolicy withinHeap(long heapBytes) {
    return new SnapshotPolicy(
        minFileBytes, heapBytes, interval, confirmNanos, retryNanos, checkpoints);
  }

  /** The same policy with a fixed log size at which a snapshot is due. */
  public SnapshotPolicy withLogBytes(long bytes) {
    return new SnapshotPolicy(
        minFileBytes, heapBytes, interval, confirmNanos, retryNanos, new Checkpoints(bytes, 0));
  }

  /**
   * The size of the log's files that are kept from before a snapshot, if entries of the given size
   * are.
   */
  public static long keptFileBytes(long retainedLogBytes) {
    return Math.min(retainedLogBytes, Long.MAX_VALUE / FILE_FACTOR) * FILE_FACTOR;
  }

  /**
   * The growth of the log at which a checkpoint is due.
   *
   * @param lastBytes the size of the last checkpoint; 0 if there is none
   * @param rank members with a higher rank wait for more log, so that not all write at the same
   *     time
   */
  public long checkpointBytes(long lastBytes, int rank) {
    long bytes = Math.max(checkpoints.minBytes(), checkpoints.growth() * lastBytes);
    return bytes + rank * (bytes / 8);
  }

  /** The same for the log's files, which grow a whole segment at a time. */
  public long checkpointFileBytes(long lastBytes, int rank) {
    return Math.max(minFileBytes, checkpointBytes(lastBytes, rank));
  }

  /** The heap for replaced entries that a capture still refers to. */
  public long captureBytes(long stateBytes) {
    return Math.min(
        checkpoints.maxPinnedBytes(), MemoryPlan.checkpointBacklog(heapBytes, stateBytes));
  }
}

package raftkv.node.turn;

import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;

/**
 * Decides when a node writes a snapshot, and when it refuses writes until there is one. The three
 * log sizes are for the {@link LegacySchedule}; from level 3 on, {@code checkpoints} replaces them
 * (ADR 61). Sizes are in bytes, times in nanoseconds. Log bytes are the size of the entries; the
 * log's files are larger and have their own limits.
 *
 * @param minLogBytes a snapshot is due when the log after the last one is half as large as that
 *     snapshot, but at least this large
 * @param maxLogBytes a snapshot is always due above this
 * @param overloadLogBytes above this, writes are refused until a snapshot is written
 * @param minFileBytes a snapshot is also due when the log's files are four times as large as the
 *     due size of entries, but at least this large
 * @param heapBytes the heap for the state, the log, and old entries that a snapshot under way still
 *     needs
 * @param interval snapshots are taken at multiples of this index, because every replica sends its
 *     state hash there; if that takes too long, at any index
 * @param confirmNanos how long a captured state waits until a majority has the same hash
 * @param retryNanos the time before the next attempt after a failed one
 * @param checkpoints when a snapshot is due from level 3 on
 */
public record SnapshotPolicy(
    long minLogBytes,
    long maxLogBytes,
    long overloadLogBytes,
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
  static final long FILE_FACTOR = 4;

  /** The documented defaults. */
  public static final SnapshotPolicy DEFAULT =
      new SnapshotPolicy(
          64L << 20,
          256L << 20,
          512L << 20,
          512L << 20,
          Long.MAX_VALUE,
          1_024,
          2 * SECOND,
          SECOND,
          new Checkpoints(128L << 20, GROWTH));

  public SnapshotPolicy {
    Check.that(0 < minLogBytes && minLogBytes <= maxLogBytes, "log sizes are a range");
    Check.that(maxLogBytes <= overloadLogBytes, "a snapshot is due before writes are refused");
    Check.that(interval > 0 && confirmNanos > 0 && retryNanos > 0, "intervals are positive");
  }

  /**
   * Adapts the policy to a heap size. Below format level 3, the log may take at most a quarter of
   * the heap. The limits are low enough that even members of the highest rank write a snapshot
   * before that.
   */
  public SnapshotPolicy withinHeap(long heapBytes) {
    long overload = Math.min(overloadLogBytes, MemoryPlan.logInMemory(heapBytes));
    long max = Math.min(maxLogBytes, overload / 2);
    return new SnapshotPolicy(
        Math.min(minLogBytes, max),
        max,
        overload,
        minFileBytes,
        heapBytes,
        interval,
        confirmNanos,
        retryNanos,
        checkpoints);
  }

  /** The same policy with a fixed log size at which a snapshot is due. */
  public SnapshotPolicy withLogBytes(long bytes) {
    return new SnapshotPolicy(
        bytes,
        bytes,
        Math.max(2 * bytes, overloadLogBytes),
        minFileBytes,
        heapBytes,
        interval,
        confirmNanos,
        retryNanos,
        new Checkpoints(bytes, 0));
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
    return Math.max(minFileBytes / FILE_FACTOR, checkpointBytes(lastBytes, rank));
  }

  /** The heap for replaced entries that a capture still refers to. */
  public long captureBytes(long stateBytes) {
    return Math.min(
        checkpoints.maxPinnedBytes(), MemoryPlan.checkpointBacklog(heapBytes, stateBytes));
  }
}

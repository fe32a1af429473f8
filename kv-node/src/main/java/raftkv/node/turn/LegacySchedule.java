package raftkv.node.turn;

import raftkv.ports.MemoryPlan;

/**
 * When a snapshot is due below level 3, where the log must fit into the heap because older releases
 * load all of it (ADR 61).
 *
 * @param lastBytes the size of the last snapshot; 0 if there is none
 * @param rank see {@link SnapshotPolicy#checkpointBytes}
 * @param stateBytes the heap size of the state
 */
public record LegacySchedule(SnapshotPolicy policy, long lastBytes, int rank, long stateBytes) {
  /** Whether a snapshot is due at the next multiple of the interval. */
  public boolean isDue(long logBytes, long fileBytes) {
    return logBytes >= dueBytes() || fileBytes >= dueFileBytes();
  }

  /** Whether a snapshot is due at any index. */
  public boolean isLate(long logBytes, long fileBytes) {
    return logBytes >= lateBytes() || fileBytes >= dueFileBytes() / 4 * 5;
  }

  /**
   * The log size above which writes are refused until a snapshot is written. While a snapshot is
   * written, replaced entries of the state stay on the heap too. They take at most as much as the
   * log.
   */
  public long overloadBytes() {
    long room = (MemoryPlan.stateWhileSnapshotting(policy.heapBytes()) - stateBytes) / 2;
    long least = MemoryPlan.minSnapshotBacklog(policy.heapBytes());
    return Math.min(policy.overloadLogBytes(), Math.max(room, least));
  }

  /** The log size at which a snapshot is due. */
  public long dueBytes() {
    return byRank(firstDueBytes());
  }

  /** Never higher than the size at which writes are refused. */
  long lateBytes() {
    return Math.min(dueBytes() / 4 * 5, overloadBytes());
  }

  long dueFileBytes() {
    return byRank(Math.max(policy.minFileBytes(), SnapshotPolicy.FILE_FACTOR * firstDueBytes()));
  }

  private long firstDueBytes() {
    long wanted = Math.max(policy.minLogBytes(), Math.min(lastBytes / 2, policy.maxLogBytes()));
    return Math.min(wanted, overloadBytes() / 2);
  }

  private long byRank(long bytes) {
    return bytes + rank * (bytes / 8);
  }
}

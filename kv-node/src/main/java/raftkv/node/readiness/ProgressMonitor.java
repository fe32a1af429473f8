package raftkv.node.readiness;

import raftkv.node.turn.NodeContext;
import raftkv.ports.SnapshotStore;

/**
 * Tells a node that lags from one that is stuck (ADR 118). Progress is a served read, an applied
 * entry, or new bytes of a checkpoint or snapshot. Bytes are new only beyond the furthest attempt
 * since the last applied entry, so a transfer that fails again and again is no progress. Owned by
 * the loop.
 */
final class ProgressMonitor {
  /** Outlasts a volume's failover, and the pause before a full follower asks for a snapshot. */
  private static final long STUCK_NANOS = 30_000_000_000L;

  private final NodeContext context;
  private final SnapshotStore snapshots;
  private long appliedIndex;
  private SnapshotStore.Progress furthest = SnapshotStore.Progress.NONE;
  private long progressNanos;

  ProgressMonitor(NodeContext context, SnapshotStore snapshots) {
    this.context = context;
    this.snapshots = snapshots;
  }

  /** Records progress at this moment. */
  void record() {
    progressNanos = context.awakeNanos();
  }

  /** Looks for progress since the last call. */
  void sample() {
    long applied = context.raft.view().appliedIndex();
    SnapshotStore.Progress present = snapshots.progress();
    SnapshotStore.Progress reached = applied == appliedIndex ? furthest.max(present) : present;
    if (applied != appliedIndex || !reached.equals(furthest)) {
      record();
    }
    appliedIndex = applied;
    furthest = reached;
  }

  boolean isStuck() {
    return context.awakeNanos() - progressNanos >= STUCK_NANOS;
  }
}

package raftkv.node.snapshots;

import java.util.function.BooleanSupplier;
import raftkv.node.integrity.LogComparison;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/**
 * Requests a snapshot from the leader while the log cannot bring this replica up to date: it is
 * fenced (safety rule 7.1), blocked by a lost value (ADR 60), or stuck on a full disk (ADR 74).
 * Owned by the loop.
 */
final class SnapshotDemand {
  private static final long ASK_NANOS = 1_000_000_000L;

  /** A follower whose disk is full gets this long to make room with a checkpoint of its own. */
  private static final long STUCK_NANOS = 3 * ASK_NANOS;

  /** A follower that stays full ends up pausing this many times as long as a transfer takes. */
  private static final int MAX_PAUSE_FACTOR = 16;

  private final NodeContext context;
  private final NodePorts ports;
  private final LogComparison comparison;
  private final BooleanSupplier isArriving;

  /** The last entry that could not be applied because a value was lost. */
  private long blockedIndex;

  /** The {@link #storedIndex} at the last check, and since when it has had that value. */
  private long checkedIndex;

  private long progressNanos;

  /**
   * The lowest index of a snapshot that would free space. It follows the commit index, except while
   * apply waits for that snapshot.
   */
  private long stuckIndex;

  private int pauseFactor = 1;
  private long pauseEndNanos = Long.MIN_VALUE;

  SnapshotDemand(
      NodeContext context, NodePorts ports, LogComparison comparison, BooleanSupplier isArriving) {
    this.comparison = comparison;
    this.context = context;
    this.ports = ports;
    this.isArriving = isArriving;
  }

  /** Starts the timer that requests a snapshot while this replica is fenced, blocked or stuck. */
  void start() {
    context.deadlines.at(context.now() + ASK_NANOS, this::maybeAsk);
  }

  void skipBlockedEntry() {
    blockedIndex = ports.machine().appliedIndex() + 1;
  }

  /**
   * Delays the next request for lack of space. If a snapshot does not free the disk, the next write
   * makes this node stuck again, and the leader would send its whole state over and over.
   */
  void onStored(long transferNanos) {
    pauseEndNanos = context.now() + pauseFactor * Math.max(ASK_NANOS, transferNanos);
    pauseFactor = Math.min(2 * pauseFactor, MAX_PAUSE_FACTOR);
  }

  /**
   * How far the log is both committed and durable. The commit index alone shows no progress,
   * because a node with a full disk goes on applying entries from memory.
   */
  private long storedIndex() {
    return Math.min(context.raft.commitIndex(), context.raft.durableIndex());
  }

  private boolean isBlocked() {
    return context.state.awaitsValues() && blockedIndex == ports.machine().appliedIndex() + 1;
  }

  /** Whether a snapshot at that index helps, even if the log reaches as far. It undoes nothing. */
  boolean unblocks(long index) {
    return (isBlocked() && index >= blockedIndex)
        || (isStuck() && index >= Math.max(stuckIndex, context.raft.view().appliedIndex()));
  }

  /**
   * Whether a full disk has stopped this node: it lacks committed entries, or has applied entries
   * that its log cannot store, and so cannot write a checkpoint either.
   */
  private boolean isStuck() {
    long since = context.now() - STUCK_NANOS;
    if (!context.state.isDiskFull() || checkedIndex != storedIndex()) {
      return false;
    }
    NodeView view = context.raft.view();
    boolean lags = !context.raft.isLeader() && view.freshAsOfNanos() <= since;
    return progressNanos <= since && (lags || view.durableIndex() < context.raft.commitIndex());
  }

  private void maybeAsk() {
    if (checkedIndex != storedIndex()) {
      checkedIndex = storedIndex();
      progressNanos = context.now();
    }
    if (!context.state.isDiskFull()) {
      pauseFactor = 1;
      pauseEndNanos = Long.MIN_VALUE;
    }
    SnapshotFile newest = ports.snapshots().newest();
    long covered = newest == null ? 0 : newest.meta().lastIncluded().index();
    if (!context.state.awaitsSnapshot() || stuckIndex <= covered) {
      stuckIndex = Math.max(context.raft.commitIndex(), covered + 1);
    }
    boolean needsSpace = isStuck() && context.now() >= pauseEndNanos;
    context.state.setAwaitsSnapshot(needsSpace && appliesFromMemory());
    if (isBlocked()) {
      ask(blockedIndex);
    } else if (context.state.reportedFence() != null) {
      comparison.unlessForked(() -> ask(context.raft.logBase().index()));
    } else if (needsSpace) {
      ask(stuckIndex);
    }
    start();
  }

  /** Such a follower would overtake every snapshot that it asks for, unless its apply waits. */
  private boolean appliesFromMemory() {
    NodeView view = context.raft.view();
    return !context.raft.isLeader() && view.appliedIndex() > view.durableIndex();
  }

  private void ask(long minIndex) {
    NodeId leader = context.raft.leader();
    boolean idle = !isArriving.getAsBoolean() && !context.state.loadsState();
    if (idle && leader != null && !leader.equals(context.self())) {
      ports.transport().send(leader, new PeerMessage.SnapshotWanted(minIndex));
    }
  }
}

package raftkv.node.turn;

import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.ports.Fence;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.RaftNode;

/**
 * The data that all parts of a node's runtime share: the core, the time of the present turn, the
 * deadlines, the members and the {@link NodeState}. Owned by the loop.
 */
public final class NodeContext {
  public final NodeConfig config;
  public final RaftNode raft;
  public final NodeState state;
  public final DeadlineQueue deadlines = new DeadlineQueue();
  public final ProcessPauses pauses = new ProcessPauses();
  public final LagMonitor lag = new LagMonitor(this);

  /** Shared by all requests except those for leases and membership, which have their own limits. */
  public final PendingRequests.Limit requestLimit;

  private final LongSupplier clock;
  private final Runnable wake;
  private CurrentMembers members;
  private long nowNanos;
  private long throttledUntilNanos = Long.MIN_VALUE;
  private boolean applyLags;
  private @Nullable ClusterId clusterId;
  private List<NodeId> missingMembers = List.of();

  public NodeContext(
      NodeConfig config,
      RaftNode raft,
      long replayTarget,
      @Nullable Fence raised,
      LongSupplier clock,
      Runnable wake) {
    this.config = config;
    this.raft = raft;
    this.requestLimit = new PendingRequests.Limit("pending requests", config.maxOpenRequests());
    this.clock = clock;
    this.wake = wake;
    this.members = new CurrentMembers(config.raft().self(), raft.configuration());
    this.state = new NodeState(this, replayTarget, raised);
  }

  public void tick(long now) {
    nowNanos = Math.max(nowNanos, now);
    pauses.onTurn(nowNanos);
    state.tick();
  }

  /** The time at which the turn began. */
  public long now() {
    return nowNanos;
  }

  /** A clock that does not count pauses of the process. */
  public long awakeNanos() {
    return nowNanos - pauses.pausedNanos();
  }

  /** The present time. Differs from {@link #now} if the process was paused during the turn. */
  public long clock() {
    return Math.max(nowNanos, clock.getAsLong());
  }

  /** Schedules a turn. Called by tasks that run on the loop outside of a turn. */
  public void wake() {
    wake.run();
  }

  public NodeId self() {
    return config.raft().self();
  }

  /** All members but this node, in ascending order. */
  public List<NodeId> peers() {
    return members.peers();
  }

  /** The latest configuration in this node's log, committed or not (safety rule 13.2). */
  public CurrentMembers members() {
    return members;
  }

  public void setMembers(CurrentMembers latest) {
    members = latest;
  }

  /** Holds new writes for that time, so that a member can catch up. */
  public void throttleFor(long nanos) {
    if (nanos > 0) {
      throttledUntilNanos = nowNanos + nanos;
      deadlines.at(throttledUntilNanos, wake);
    }
  }

  public boolean isThrottled() {
    return nowNanos < throttledUntilNanos;
  }

  /** Whether the last turn ran out of time while it applied committed entries. */
  public boolean applyLags() {
    return applyLags;
  }

  public void setApplyLags(boolean lags) {
    applyLags = lags;
  }

  /** The cluster id from this node's log, or null while the log does not contain it. */
  public @Nullable ClusterId clusterId() {
    return clusterId;
  }

  public void setClusterId(ClusterId named) {
    clusterId = named;
  }

  public void setMissing(List<NodeId> nodes) {
    missingMembers = nodes;
  }

  public List<NodeId> missing() {
    return missingMembers;
  }

  /**
   * Whether the known leader was heard from recently. A learner never campaigns, so its core does
   * not forget a leader that has disappeared.
   */
  public boolean hasLeaderContact() {
    NodeView view = raft.view();
    long age = nowNanos - view.leaderContactNanos();
    return view.leader() != null
        && view.leaderContactNanos() >= 0
        && age <= 2 * view.longestTimeoutNanos();
  }

  /** The refusal of a request whose deadline has passed while it waited for the leader. */
  public Refusal lateRefusal() {
    return hasLeaderContact() ? Refusal.timedOut() : Refusal.noLeader();
  }
}

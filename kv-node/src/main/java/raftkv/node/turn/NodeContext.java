package raftkv.node.turn;

import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;
import raftkv.ports.Fence;
import raftkv.raft.Abilities;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.RaftNode;

/**
 * The data that all parts of a node's runtime share: the core, the time of the present turn, and
 * the conditions that keep the node from serving. Owned by the loop.
 */
public final class NodeContext {
  /** The condition while a fence is not durable yet. */
  public static final Condition COMPARING = new Condition(Kind.COMPARING);

  /**
   * The condition until the state is as new as the one that clients may have read before the
   * restart.
   */
  public static final Condition REPLAYING = new Condition(Kind.RECOVERING, "applying its own log");

  /** The condition of a node that began without data, until it knows how much it lacks. */
  public static final Condition PARTIAL =
      new Condition(Kind.RECOVERING, "this node's data is incomplete");

  /** The condition while the state is far behind the leader's. */
  public static final Condition CATCHING_UP =
      new Condition(Kind.RECOVERING, "catching up with the leader");

  public final NodeConfig config;
  public final RaftNode raft;
  public final DeadlineQueue deadlines = new DeadlineQueue();
  public final ProcessPauses pauses = new ProcessPauses();
  public final LagMonitor lag = new LagMonitor(this);

  /** Shared by all requests except those for leases and membership, which have their own limits. */
  public final PendingRequests.Limit requestLimit;

  private long replayTarget;
  private boolean awaitsReadIndex;

  private final LongSupplier clock;
  private final Runnable wake;
  private CurrentMembers members;
  private @Nullable Condition absence;
  private long nowNanos;
  private long throttledUntilNanos = Long.MIN_VALUE;
  private @Nullable Fence fence;
  private boolean fenceDurable;
  private @Nullable Fence doubt;
  private boolean applyLags;
  private boolean awaitsValues;
  private boolean awaitsSnapshot;
  private boolean loadsState;
  private boolean applyStalls;
  private final ApplyPauses applyPauses = new ApplyPauses();
  private boolean diskHangs;
  private boolean levelRises;
  private @Nullable Shortage shortage;
  private boolean draining;
  private boolean stopping;
  private boolean ended;
  private @Nullable ClusterId clusterId;
  private List<NodeId> missingMembers = List.of();
  private Abilities abilities = Abilities.ALL;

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
    this.replayTarget = replayTarget;
    this.fence = raised;
    this.fenceDurable = raised != null;
    this.members = new CurrentMembers(config.raft().self(), raft.configuration());
  }

  public void tick(long now) {
    nowNanos = Math.max(nowNanos, now);
    pauses.onTurn(nowNanos);
    applyPauses.advanceTo(awakeNanos());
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

  public void members(CurrentMembers latest) {
    members = latest;
  }

  /**
   * Sets why this node does not serve as a member: it is joining or was removed. Null if it does.
   */
  public void absence(@Nullable Condition condition) {
    absence = condition;
  }

  /** The refusal of every new request; null if the node accepts requests. */
  public @Nullable Refusal refusal() {
    if (ended) {
      return Refusal.notReady("stopping");
    }
    return absence == null ? null : absence.refusal();
  }

  /**
   * The index that must be applied before the state may be read. Clients may have read a state that
   * was as new.
   */
  public long replayTarget() {
    return replayTarget;
  }

  /** Raises {@link #replayTarget} after the state was replaced, perhaps by an older one. */
  public void replayTo(long index) {
    replayTarget = Math.max(replayTarget, index);
  }

  /**
   * Whether the state is partial, and {@link #replayTarget} is unknown until a leader confirms a
   * read index (safety rule 2.5). The state must not be read meanwhile.
   */
  public boolean awaitsReadIndex() {
    return awaitsReadIndex;
  }

  public void awaitReadIndex() {
    awaitsReadIndex = true;
  }

  /** Called with each read index that a leader has confirmed. */
  public void onReadIndex(long index) {
    if (awaitsReadIndex) {
      awaitsReadIndex = false;
      replayTo(index);
    }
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

  // Divergence.

  /** From now on the state machine's results are not used (safety rule 7.1). */
  public void fence(Fence raised) {
    fence = raised;
    doubt = null;
  }

  public void fenceIsDurable() {
    fenceDurable = true;
  }

  /** Called when the state was replaced and the fence is deleted from the disk. */
  public void lowerFence() {
    fence = null;
    fenceDurable = false;
  }

  public boolean isFenced() {
    return fence != null;
  }

  /** The fence if it is durable, else null. A fence is not reported before that. */
  @Nullable
  public Fence reportedFence() {
    return fenceDurable ? fence : null;
  }

  /** Sets or clears the doubt: two replicas differ, and no majority agrees with either. */
  public void doubt(@Nullable Fence doubtful) {
    doubt = doubtful;
  }

  /** Not null while two replicas differ and it is not known which one is right. */
  public @Nullable Fence doubt() {
    return doubt;
  }

  public boolean mayGiveResults() {
    return fence == null && doubt == null;
  }

  /** Whether clients may see the state at this applied index: it is trusted, whole and replayed. */
  public boolean mayRead(long appliedIndex) {
    return mayGiveResults() && absence == null && !awaitsReadIndex && appliedIndex >= replayTarget;
  }

  /** The reason for refusing a read, or null if it must not be reported yet. */
  @Nullable
  public Fence reportable() {
    return doubt == null ? reportedFence() : doubt;
  }

  /** Whether the last turn ran out of time while it applied committed entries. */
  public boolean applyLags() {
    return applyLags;
  }

  public void applyLags(boolean lags) {
    applyLags = lags;
  }

  /** Whether apply is paused until a worker has loaded the values that the next command reads. */
  public boolean awaitsValues() {
    return awaitsValues;
  }

  public void awaitsValues(boolean waits) {
    awaitsValues = waits;
    onPauseChanged();
  }

  /** Whether apply is paused until a snapshot, or new space, frees this follower's full disk. */
  public boolean awaitsSnapshot() {
    return awaitsSnapshot;
  }

  public void awaitsSnapshot(boolean waits) {
    if (waits != awaitsSnapshot) {
      awaitsSnapshot = waits;
      onPauseChanged();
    }
  }

  /** Whether the state was released, and a worker loads that of a snapshot. */
  public boolean loadsState() {
    return loadsState;
  }

  public void loadsState(boolean loads) {
    loadsState = loads;
    onPauseChanged();
  }

  private void onPauseChanged() {
    raft.pauseApply(isApplyPaused());
    applyPauses.paused(isApplyPaused());
    updateAbilities();
  }

  /** Whether apply or a write has waited for values for so long that another node should lead. */
  public boolean applyStalls() {
    return applyStalls;
  }

  public void applyStalls(boolean stalls) {
    if (stalls != applyStalls) {
      applyStalls = stalls;
      updateAbilities();
    }
  }

  /** The clock of leases. It stops while the process or apply is paused, as renewals do. */
  public long leaseNanos() {
    return awakeNanos() - applyPauses.totalNanos();
  }

  public boolean isApplyPaused() {
    return awaitsValues || awaitsSnapshot || loadsState;
  }

  // Disk, stop, and forming of the cluster.

  void diskHangs(boolean hangs) {
    diskHangs = hangs;
  }

  boolean isDiskHung() {
    return diskHangs;
  }

  /** Sets the shortage that keeps this node from accepting new entries, or null. */
  public void shortage(@Nullable Shortage met) {
    shortage = met;
  }

  public @Nullable Shortage shortage() {
    return shortage;
  }

  public boolean isShort() {
    return shortage != null;
  }

  public boolean isDiskFull() {
    return shortage == Shortage.ROOM;
  }

  /** The process is going to end: it is unready, but serves the clients that are still there. */
  public void drain() {
    draining = true;
  }

  public boolean isDraining() {
    return draining;
  }

  /** The draining node no longer wants to lead. */
  public void stop() {
    stopping = true;
  }

  public void levelRises(boolean now) {
    levelRises = now;
  }

  /** Whether the state is about to get a newer level. */
  public boolean doesLevelRise() {
    return levelRises;
  }

  public boolean isStopping() {
    return stopping;
  }

  /** The node does nothing more, and refuses all requests. */
  public void end() {
    ended = true;
  }

  public boolean isEnded() {
    return ended;
  }

  /** The cluster id from this node's log, or null while the log does not contain it. */
  public @Nullable ClusterId clusterId() {
    return clusterId;
  }

  public void clusterId(ClusterId named) {
    clusterId = named;
  }

  public void missing(List<NodeId> nodes) {
    missingMembers = nodes;
  }

  public List<NodeId> missing() {
    return missingMembers;
  }

  /** Tells the core whether this node may lead, if that has changed. */
  public void updateAbilities() {
    boolean healthy =
        !isFenced() && !diskHangs && !isShort() && !stopping && !loadsState && !applyStalls;
    Abilities now = new Abilities(healthy, healthy, !isShort());
    if (!now.equals(abilities)) {
      abilities = now;
      raft.allow(now);
    }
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

  /** Why this node reaches no leader; null if it does, or if there may be just an election. */
  @Nullable
  public Condition notReady() {
    if (draining) {
      return new Condition(Kind.STOPPING);
    }
    if (absence != null) {
      return absence;
    }
    if (hasLeaderContact()) {
      return null;
    }
    NodeView view = raft.view();
    if (view.clusterId() == null && !missingMembers.isEmpty()) {
      return new Condition(Kind.FORMING, "waiting for members " + TextFormat.list(missingMembers));
    }
    return view.counts() || view.clusterId() == null || members.isReplica(self())
        ? null
        : new Condition(
            Kind.NEW_DATA,
            "it does not count toward a quorum yet, and has no contact with a leader");
  }
}

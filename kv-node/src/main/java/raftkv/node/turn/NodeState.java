package raftkv.node.turn;

import static raftkv.node.turn.NodeState.Use.ADMIT;
import static raftkv.node.turn.NodeState.Use.HASH;
import static raftkv.node.turn.NodeState.Use.LEAD;
import static raftkv.node.turn.NodeState.Use.MEMBERS;
import static raftkv.node.turn.NodeState.Use.READ;
import static raftkv.node.turn.NodeState.Use.RENEW;
import static raftkv.node.turn.NodeState.Use.SERVE;
import static raftkv.node.turn.NodeState.Use.STATUS;
import static raftkv.node.turn.NodeState.Use.STORE;
import static raftkv.node.turn.NodeState.Use.WRITE;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;
import raftkv.ports.Fence;
import raftkv.raft.Abilities;
import raftkv.raft.Check;
import raftkv.raft.NodeView;

/**
 * The states that keep a node from leading, storing or serving. Several can apply at once. {@link
 * #defineStates} lists them with what each obstructs, in the order in which they are reported. A
 * method that changes a state also tells the core. Owned by the loop.
 */
public final class NodeState {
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

  /** The condition of a node that was upgraded before its cluster had reached the served level. */
  public static final Condition OLD_FORMAT =
      new Condition(Kind.OLD_FORMAT, "run kv-cli upgrade finish");

  /** What a state can obstruct. */
  public enum Use {
    /** Campaigning and leading. */
    LEAD,
    /** Appending to the log. */
    STORE,
    /** Showing the state machine to clients. */
    SERVE,
    /** Accepting any request. */
    ADMIT,
    /** Reporting a healthy status. */
    STATUS,
    /** Completing a write before its deadline. */
    WRITE,
    /** Completing a read before its deadline. */
    READ,
    /** Completing a request about members before its deadline. */
    MEMBERS,
    /** Passing its clients' renewals of leases on to the leader. */
    RENEW,
    /** Returning a state hash. */
    HASH
  }

  /** Whether apply is paused until a checkpoint has released the old entries that it keeps. */
  public enum CheckpointWait {
    NONE,
    /** A leader's pause has only just begun. */
    WHILE_LEADING,
    AVOIDS_LEADING
  }

  private interface State {
    /** Null if the node is not in this state. */
    @Nullable Condition condition();
  }

  private final NodeContext context;
  private final Map<Use, List<State>> obstructing = new EnumMap<>(Use.class);
  private final ApplyPauses applyPauses = new ApplyPauses();

  private long replayTarget;
  private boolean awaitsReadIndex;
  private @Nullable Condition absence;
  private @Nullable Fence fence;
  private boolean fenceDurable;
  private @Nullable Fence doubt;
  private boolean isRaiseOverdue;
  private boolean awaitsValues;
  private boolean awaitsSnapshot;
  private CheckpointWait checkpointWait = CheckpointWait.NONE;
  private boolean loadsState;
  private boolean applyStalls;
  private boolean stuck;
  private boolean diskHangs;
  private @Nullable Shortage shortage;
  private boolean draining;
  private boolean stopping;
  private boolean ended;

  NodeState(NodeContext context, long replayTarget, @Nullable Fence raised) {
    this.context = context;
    this.replayTarget = replayTarget;
    this.fence = raised;
    this.fenceDurable = raised != null;
    defineStates();
    updateAbilities();
  }

  private void defineStates() {
    row(when(() -> ended, Kind.STOPPING), ADMIT, HASH);
    row(when(() -> stopping, Kind.STOPPING), LEAD);
    row(when(() -> draining, Kind.STOPPING), STATUS, WRITE, READ, MEMBERS);
    row(() -> absence, SERVE, ADMIT, STATUS, WRITE, READ, MEMBERS, HASH);
    row(this::beforeFirstLeader, STATUS, WRITE, READ, MEMBERS);
    row(when(() -> fenceDurable, Kind.FENCED), LEAD, SERVE, STATUS, WRITE, READ, HASH);
    row(when(() -> fence != null, Kind.COMPARING), LEAD, SERVE, STATUS, READ, HASH);
    row(when(() -> doubt != null, Kind.DIVERGED), SERVE, STATUS, READ);
    row(() -> isRaiseOverdue ? OLD_FORMAT : null, STATUS, WRITE, READ);
    row(when(() -> applyStalls, Kind.WAITING_FOR_VALUE), LEAD, STATUS);
    row(() -> awaitsReadIndex ? PARTIAL : null, SERVE, HASH);
    row(when(() -> loadsState, Kind.RECOVERING), LEAD);
    row(when(() -> checkpointWait == CheckpointWait.AVOIDS_LEADING, Kind.CHECKPOINT_WAIT), LEAD);
    row(when(() -> stuck, Kind.READS_TIME_OUT), RENEW);
    row(when(() -> diskHangs, Kind.DISK_HANGS), LEAD);
    row(() -> shortage == null ? null : Condition.of(shortage), LEAD, STORE);
  }

  private void row(State state, Use... obstructed) {
    for (Use use : obstructed) {
      obstructing.computeIfAbsent(use, any -> new ArrayList<>()).add(state);
    }
  }

  private static State when(BooleanSupplier applies, Kind kind) {
    Condition condition = new Condition(kind);
    return () -> applies.getAsBoolean() ? condition : null;
  }

  /** Why a new node reaches no leader; null if it does, or if there may be just an election. */
  private @Nullable Condition beforeFirstLeader() {
    if (context.hasLeaderContact()) {
      return null;
    }
    NodeView view = context.raft.view();
    if (view.clusterId() == null && !context.missing().isEmpty()) {
      return new Condition(
          Kind.FORMING, "waiting for members " + TextFormat.list(context.missing()));
    }
    return view.counts() || view.clusterId() == null || context.members().isReplica(context.self())
        ? null
        : new Condition(
            Kind.NEW_DATA,
            "it does not count toward a quorum yet, and has no contact with a leader");
  }

  /** The first state that obstructs that use, or null. */
  public @Nullable Condition obstacle(Use use) {
    for (State state : obstructing.getOrDefault(use, List.of())) {
      Condition condition = state.condition();
      if (condition != null) {
        return condition;
      }
    }
    return null;
  }

  /** The {@link #obstacle} as a refusal, or null. */
  public @Nullable Refusal refusal(Use use) {
    Condition obstacle = obstacle(use);
    if (obstacle == null) {
      return null;
    }
    return switch (obstacle.kind()) {
      case FENCED -> Check.present(fence, "the node is fenced").refusal();
      case DIVERGED -> Check.present(doubt, "replicas differ").refusal();
      default -> obstacle.refusal();
    };
  }

  /** The refusal of every new request; null if the node accepts requests. */
  public @Nullable Refusal refusal() {
    return refusal(ADMIT);
  }

  /** Whether clients may see the state at this applied index: it is trusted, whole and replayed. */
  public boolean mayRead(long appliedIndex) {
    return obstacle(SERVE) == null && appliedIndex >= replayTarget;
  }

  private void updateAbilities() {
    boolean mayLead = obstacle(LEAD) == null;
    context.raft.allow(new Abilities(mayLead, mayLead, obstacle(STORE) == null));
  }

  // Membership and replay.

  /**
   * Sets why this node does not serve as a member: it is joining or was removed. Null if it does.
   */
  public void setAbsence(@Nullable Condition condition) {
    absence = condition;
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

  /** Whether the state is below the served level, and the leader shows no sign of raising it. */
  public boolean isRaiseOverdue() {
    return isRaiseOverdue;
  }

  public void setRaiseOverdue(boolean overdue) {
    isRaiseOverdue = overdue;
  }

  // Divergence.

  /** From now on the state machine's results are not used (safety rule 7.1). */
  public void raiseFence(Fence raised) {
    fence = raised;
    doubt = null;
    updateAbilities();
  }

  public void markFenceDurable() {
    fenceDurable = fence != null;
  }

  /** Called when the state was replaced and the fence is deleted from the disk. */
  public void lowerFence() {
    fence = null;
    fenceDurable = false;
    updateAbilities();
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
  public void setDoubt(@Nullable Fence doubtful) {
    doubt = doubtful;
  }

  /** Not null while two replicas differ and it is not known which one is right. */
  public @Nullable Fence doubt() {
    return doubt;
  }

  public boolean mayGiveResults() {
    return fence == null && doubt == null;
  }

  /** The reason for refusing a read, or null if it must not be reported yet. */
  @Nullable
  public Fence reportable() {
    return doubt == null ? reportedFence() : doubt;
  }

  // Pauses of apply.

  /** Whether apply is paused until a worker has loaded the values that the next command reads. */
  public boolean awaitsValues() {
    return awaitsValues;
  }

  public void setAwaitsValues(boolean waits) {
    awaitsValues = waits;
    onPauseChanged();
  }

  /** Whether apply is paused until a snapshot, or new space, frees this follower's full disk. */
  public boolean awaitsSnapshot() {
    return awaitsSnapshot;
  }

  public void setAwaitsSnapshot(boolean waits) {
    if (waits != awaitsSnapshot) {
      awaitsSnapshot = waits;
      onPauseChanged();
    }
  }

  public boolean awaitsCheckpoint() {
    return checkpointWait != CheckpointWait.NONE;
  }

  public void setCheckpointWait(CheckpointWait wait) {
    if (wait != checkpointWait) {
      checkpointWait = wait;
      onPauseChanged();
    }
  }

  /** Whether the state was released, and a worker loads that of a snapshot. */
  public boolean loadsState() {
    return loadsState;
  }

  public void setLoadsState(boolean loads) {
    loadsState = loads;
    onPauseChanged();
  }

  private void onPauseChanged() {
    context.raft.pauseApply(isApplyPaused());
    applyPauses.paused(isApplyPaused());
    updateAbilities();
  }

  /** Whether apply or a write has waited for values for so long that another node should lead. */
  public boolean applyStalls() {
    return applyStalls;
  }

  public void setApplyStalls(boolean stalls) {
    if (stalls != applyStalls) {
      applyStalls = stalls;
      updateAbilities();
    }
  }

  public boolean isApplyPaused() {
    return awaitsValues || awaitsSnapshot || awaitsCheckpoint() || loadsState;
  }

  /** Called at the beginning of each turn. */
  void tick() {
    applyPauses.advanceTo(context.awakeNanos());
  }

  /** The clock of leases. It stops while the process or apply is paused, as renewals do. */
  public long leaseNanos() {
    return context.awakeNanos() - applyPauses.totalNanos();
  }

  /** Sets whether this node has long made no progress, although another voter is ready. */
  public void setStuck(boolean isStuck) {
    stuck = isStuck;
  }

  // Disk and stop.

  void setDiskHung(boolean hangs) {
    diskHangs = hangs;
    updateAbilities();
  }

  boolean isDiskHung() {
    return diskHangs;
  }

  /** Sets the shortage that keeps this node from accepting new entries, or null. */
  public void setShortage(@Nullable Shortage met) {
    shortage = met;
    updateAbilities();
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
    updateAbilities();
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
}

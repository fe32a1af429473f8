package raftkv.node;

import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;
import raftkv.node.contract.MemberList;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus;
import raftkv.node.limits.LimitMonitor;
import raftkv.node.members.Members;
import raftkv.node.readiness.Readiness;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.DiskWatch;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.NodeState;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.TextFormat;
import raftkv.node.turn.TurnClock;
import raftkv.node.values.Values;
import raftkv.ports.Fence;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/** Creates the status of the node. Owned by the loop. */
final class StatusReport {
  private final NodeContext context;
  private final NodePorts ports;
  private final Monitors monitors;
  private final Snapshots snapshots;
  private final StateLevel level;
  private final LeaderHistory leaders;
  private final Members members;
  private final long startedNanos;

  /** The parts that observe the node in each turn. */
  record Monitors(
      Readiness readiness, DiskWatch disk, TurnClock turns, LimitMonitor limits, Values values) {}

  StatusReport(
      NodeContext context,
      NodePorts ports,
      Monitors monitors,
      Snapshots snapshots,
      StateLevel level,
      LeaderHistory leaders,
      Members members) {
    this.context = context;
    this.ports = ports;
    this.monitors = monitors;
    this.snapshots = snapshots;
    this.level = level;
    this.leaders = leaders;
    this.members = members;
    this.startedNanos = context.now();
  }

  NodeStatus now(long nowNanos) {
    NodeView view = context.raft.view();
    long contact = view.leaderContactNanos();
    long age = contact < 0 ? -1 : Math.max(0, nowNanos - contact);
    Fence fence = context.state.reportedFence();
    MemberList list = members.localView(view);
    NodeStatus.Service service = monitors.readiness.status(nowNanos);
    return new NodeStatus(
        context.self(),
        view,
        ports.machine().hash(),
        level.heldBack(),
        condition(view, age, service),
        service,
        fence,
        age,
        leaders.status(),
        nowNanos - startedNanos,
        context.requestLimit.used(),
        list.members(),
        snapshots.status(),
        monitors.turns.status(),
        monitors.limits.status(),
        monitors.values.status(),
        list.configuration(),
        members.wouldFormSecondCluster());
  }

  /** Raises the level of the state as soon as all programs know it. */
  Outcome<String> finishUpgrade() {
    return context.raft.isLeader()
        ? Outcome.of(level.finish())
        : Outcome.refused(Refusal.notLeader());
  }

  NodeHeader header() {
    NodeId leader = context.raft.leader();
    String leaderAddress = leader == null ? null : context.members().address(leader);
    return new NodeHeader(
        context.clusterId(),
        context.self(),
        context.raft.term(),
        context.state.loadsState()
            ? context.raft.view().appliedIndex()
            : ports.machine().appliedIndex(),
        leader,
        context.members().committedIndex(),
        leaderAddress == null ? "" : leaderAddress);
  }

  private Condition condition(NodeView view, long contactAgeNanos, NodeStatus.Service service) {
    Condition obstacle = context.state.obstacle(Use.STATUS);
    if (obstacle != null) {
      return obstacle;
    }
    if (snapshots.missingBytes() > 0 && !context.state.isShort()) {
      return Condition.noSpaceForSnapshot(TextFormat.bytes(snapshots.missingBytes()));
    }
    if (ports.machine().appliedIndex() < context.state.replayTarget()) {
      return new Condition(Kind.RECOVERING);
    }
    boolean inContact = contactAgeNanos >= 0 && contactAgeNanos <= view.longestTimeoutNanos();
    if (view.leader() != null && inContact) {
      return conditionInContact(service);
    }
    return context.lag.isCatchingUpAfterStart()
        ? NodeState.CATCHING_UP
        : new Condition(view.leader() == null ? Kind.NO_LEADER : Kind.NO_CONTACT);
  }

  private Condition conditionInContact(NodeStatus.Service service) {
    Condition storage = storageCondition();
    if (service == NodeStatus.Service.READY || !storage.isServing() || storage.isShortage()) {
      return storage;
    }
    if (service == NodeStatus.Service.CLOSED) {
      return new Condition(Kind.PORT_CLOSED);
    }
    if (context.state.awaitsCheckpoint()) {
      return new Condition(Kind.CHECKPOINT_WAIT);
    }
    if (context.lag.holdsStaleReads() || context.lag.isBehind(ports.machine().appliedIndex())) {
      return NodeState.CATCHING_UP;
    }
    boolean isRecovering = context.state.awaitsReadIndex() || ports.machine().isBelowServedLevel();
    return new Condition(isRecovering ? Kind.RECOVERING : Kind.READS_TIME_OUT);
  }

  private Condition storageCondition() {
    if (monitors.disk.isLate()) {
      return new Condition(Kind.DISK_HANGS);
    }
    Shortage shortage = context.state.shortage();
    if (shortage != null) {
      return Condition.of(shortage);
    }
    if (monitors.limits.status().isFull()) {
      return new Condition(Kind.STORE_FULL);
    }
    return monitors.values.status().damaged() > 0
        ? new Condition(Kind.VALUES_DAMAGED)
        : Condition.HEALTHY;
  }
}

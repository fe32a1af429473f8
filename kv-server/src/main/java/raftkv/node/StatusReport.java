package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus;
import raftkv.node.limits.LimitMonitor;
import raftkv.node.snapshots.Snapshots;
import raftkv.node.turn.DiskWatch;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TurnClock;
import raftkv.node.values.Values;
import raftkv.ports.Fence;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.Shortage;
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
  private final long startedNanos;

  /** The parts that observe the node in each turn. */
  record Monitors(DiskWatch disk, TurnClock turns, LimitMonitor limits, Values values) {}

  StatusReport(
      NodeContext context,
      NodePorts ports,
      Monitors monitors,
      Snapshots snapshots,
      StateLevel level,
      LeaderHistory leaders) {
    this.context = context;
    this.ports = ports;
    this.monitors = monitors;
    this.snapshots = snapshots;
    this.level = level;
    this.leaders = leaders;
    this.startedNanos = context.now();
  }

  NodeStatus now(long nowNanos) {
    NodeView view = context.raft.view();
    long contact = view.leaderContactNanos();
    long age = contact < 0 ? -1 : Math.max(0, nowNanos - contact);
    Fence fence = context.reportedFence();
    return new NodeStatus(
        context.self(),
        view,
        ports.machine().hash(),
        level.heldBack(),
        condition(view, age),
        fence,
        age,
        leaders.status(),
        nowNanos - startedNanos,
        context.openRequests(),
        members(view),
        snapshots.status(),
        monitors.turns.status(),
        monitors.limits.status(),
        monitors.values.status(),
        ConfigurationStatus.ofFounders(context.peers().size() + 1));
  }

  /** Raises the level of the state as soon as all programs know it. */
  Outcome<String> finishUpgrade() {
    return context.raft.isLeader()
        ? Outcome.of(level.finish())
        : Outcome.refused(Refusal.notLeader());
  }

  NodeHeader header() {
    return new NodeHeader(
        context.clusterId(),
        context.self(),
        context.raft.term(),
        context.loadsState() ? context.raft.view().appliedIndex() : ports.machine().appliedIndex(),
        context.raft.leader());
  }

  private String condition(NodeView view, long contactAgeNanos) {
    String notReady = context.notReady();
    if (notReady != null) {
      return notReady;
    }
    if (context.isFenced()) {
      // The fence is not reported before it is durable, but the node is not healthy.
      return context.reportedFence() == null ? NodeContext.COMPARING : "fenced";
    }
    if (context.doubt() != null) {
      return "diverged";
    }
    if (context.applyStalls()) {
      return "waiting for a value";
    }
    if (ports.machine().appliedIndex() < context.replayTarget()) {
      return "recovering";
    }
    if (view.leader() == null) {
      return "no leader";
    }
    boolean inContact = contactAgeNanos >= 0 && contactAgeNanos <= view.longestTimeoutNanos();
    if (!inContact) {
      return "no contact with the leader";
    }
    return storageCondition();
  }

  private String storageCondition() {
    if (monitors.disk.isLate()) {
      return "disk hangs";
    }
    Shortage shortage = context.shortage();
    if (shortage != null) {
      return shortage.condition();
    }
    if (monitors.limits.status().isFull()) {
      return NodeStatus.STORE_FULL;
    }
    return monitors.values.status().damaged() > 0 ? NodeStatus.VALUES_DAMAGED : "";
  }

  private List<NodeStatus.MemberStatus> members(NodeView view) {
    List<NodeStatus.MemberStatus> members = new ArrayList<>();
    for (NodeId member : context.config.raft().members()) {
      boolean leads = member.equals(view.leader());
      members.add(
          member.equals(context.self()) ? self(view, member, leads) : peer(view, member, leads));
    }
    return List.copyOf(members);
  }

  private static NodeStatus.MemberStatus self(NodeView view, NodeId self, boolean leads) {
    long match = leads ? view.durableIndex() : 0;
    long lag = leads ? view.lastIndex() - view.durableIndex() : 0;
    return new NodeStatus.MemberStatus(self, leads, "", match, lag, leads && view.counts());
  }

  private NodeStatus.MemberStatus peer(NodeView view, NodeId member, boolean leads) {
    String link = ports.transport().linkState(member);
    NodeView.PeerView seen = seen(view, member);
    return seen == null
        ? new NodeStatus.MemberStatus(member, leads, link, 0, 0, false)
        : new NodeStatus.MemberStatus(
            member,
            leads,
            link,
            seen.matchIndex(),
            view.lastIndex() - seen.matchIndex(),
            seen.counts());
  }

  private static NodeView.@Nullable PeerView seen(NodeView view, NodeId member) {
    for (NodeView.PeerView peer : view.peers()) {
      if (peer.node().equals(member)) {
        return peer;
      }
    }
    return null;
  }
}

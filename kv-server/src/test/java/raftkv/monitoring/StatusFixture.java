package raftkv.monitoring;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.api.CallMetrics;
import raftkv.api.etcd.EtcdVersion;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.node.contract.Condition;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.DurationHistogram;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.ports.Transport;
import raftkv.raft.Configuration;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Standing;
import raftkv.state.WriteCounts;
import raftkv.state.model.OnlineLimits;

/** Builds the status of node 1, which leads unless the test says otherwise. */
final class StatusFixture {
  static final long COMMITTED = 100;
  static final MemberProgress RESPONDS = new MemberProgress(0, true, 0, 0, "");

  private static final NodeId SELF = new NodeId(1);

  static final LocalNode LOCAL = new LocalNode(SELF, "1.2", () -> 0, () -> 0);

  @Nullable NodeId leader = SELF;
  Standing standing = Standing.VOTER;
  String condition = "";
  NodeStatus.@Nullable Service service;
  @Nullable Fence fence;
  int spareVoters;
  String changeBlocker = "";
  List<NodeId> removed = List.of();
  NodeStatus.LeaderStatus leaders = NodeStatus.LeaderStatus.NONE;

  private final List<MemberStatus> members = new ArrayList<>();

  /** Adds members that are connected and have everything. */
  StatusFixture with(MemberRole role, int... ids) {
    for (int id : ids) {
      with(id, role, Transport.CONNECTED, COMMITTED, RESPONDS);
    }
    return this;
  }

  StatusFixture with(int id, MemberRole role, String link, long match, MemberProgress progress) {
    members.add(
        new MemberStatus(
            new NodeId(id),
            new NodeId(id).equals(leader),
            id == 1 ? "" : link,
            match,
            COMMITTED - match,
            role == MemberRole.VOTER,
            "kv" + id + ":9001",
            role,
            progress));
    return this;
  }

  private NodeStatus.Service usualService() {
    return Condition.parse(condition).isServing()
        ? NodeStatus.Service.READY
        : NodeStatus.Service.NONE;
  }

  NodeStatus status() {
    int voters = (int) members.stream().filter(member -> member.role().isInQuorum()).count();
    return new NodeStatus(
        SELF,
        view(),
        StateHash.EMPTY,
        "",
        Condition.parse(condition),
        service == null ? usualService() : service,
        fence,
        0,
        leaders,
        0,
        0,
        List.copyOf(members),
        new NodeStatus.SnapshotStatus(0, 0, 0, 0, false, 0, 0),
        new NodeStatus.TurnStatus(0, 0, 0, 0),
        new NodeStatus.StoreStatus(1_000, 1, false, 0),
        NodeStatus.ValueStatus.UNKNOWN,
        new ConfigurationStatus(42, voters, spareVoters, changeBlocker, removed),
        false);
  }

  /** The index takes a tenth of its limit, for 5,000 bytes of data. */
  NodeFacts facts() {
    WriteCounts.Totals writes = new WriteCounts.Totals(0, 0, 0);
    return new NodeFacts(
        status(), 1, 0, 0, 0, 100, 5_000, 0, 0, writes, OnlineLimits.DEFAULTS, 0, 0, 0, 0, 0, 0);
  }

  static Metrics metrics(long freeDiskBytes) {
    return metrics(new DurationHistogram(), freeDiskBytes);
  }

  static Metrics metrics(DurationHistogram forces, long freeDiskBytes) {
    return new Metrics(
        SELF,
        new EtcdVersion(EtcdVersion.DEFAULT),
        new CallMetrics(() -> 0),
        forces,
        () -> freeDiskBytes,
        () -> ClusterHealth.STARTING,
        new DurationHistogram(),
        () -> false);
  }

  private NodeView view() {
    return new NodeView(
        SELF.equals(leader) ? NodeView.RoleName.LEADER : NodeView.RoleName.FOLLOWER,
        5,
        leader,
        null,
        Incarnation.NONE,
        true,
        null,
        COMMITTED,
        COMMITTED,
        COMMITTED,
        COMMITTED,
        1,
        false,
        0,
        0,
        0,
        0,
        List.of(),
        List.of(),
        Configuration.of(List.of(), null, null),
        standing,
        spareVoters,
        false);
  }
}

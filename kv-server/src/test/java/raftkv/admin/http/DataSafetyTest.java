package raftkv.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.ports.StateHash;
import raftkv.ports.Transport;
import raftkv.raft.Configuration;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Standing;

class DataSafetyTest {
  private static final long COMMITTED = 100;

  @Test
  void allMembersHaveEverything() {
    DataSafety safety = DataSafety.of(leader("", member(1, 100), member(2, 100), member(3, 101)));

    assertThat(safety)
        .isEqualTo(
            new DataSafety(true, "Yes: all 3 members have every acknowledged write on disk."));
  }

  @Test
  void memberThatLagsIsNamed() {
    DataSafety safety = DataSafety.of(leader("", member(1, 100), member(2, 40), member(3, 100)));

    assertThat(safety.isGood()).isFalse();
    assertThat(safety.sentence())
        .contains("node 2 lacks 60 entries.", "No other member may fail now.");
  }

  @Test
  void memberThatIsDownIsNamedThoughNothingWasWrittenSince() {
    MemberStatus down = new MemberStatus(new NodeId(3), false, "refused", 100, 0, true);
    DataSafety safety = DataSafety.of(leader("", member(1, 100), member(2, 100), down));

    assertThat(safety.isGood()).isFalse();
    assertThat(safety.sentence()).contains("node 3 is not connected.");
  }

  @Test
  void troubleIsSaidBesides() {
    DataSafety safety = DataSafety.of(leader("disk full", member(1, 100)));

    assertThat(safety.isGood()).isFalse();
    assertThat(safety.sentence()).startsWith("Yes: ").endsWith(" But: disk full.");
  }

  @Test
  void withoutALeaderNothingIsPromisedButWhatWasAcknowledged() {
    DataSafety safety = DataSafety.of(status(null, "no leader", member(1, 0), member(2, 0)));

    assertThat(safety.isGood()).isFalse();
    assertThat(safety.sentence()).contains("does not serve now: no leader.");
  }

  private static MemberStatus member(int id, long match) {
    return new MemberStatus(
        new NodeId(id), id == 1, Transport.CONNECTED, match, Math.max(0, COMMITTED - match), true);
  }

  static NodeStatus leader(String condition, MemberStatus... members) {
    return status(new NodeId(1), condition, members);
  }

  private static NodeView view(NodeId leader) {
    return new NodeView(
        leader == null ? NodeView.RoleName.FOLLOWER : NodeView.RoleName.LEADER,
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
        Standing.VOTER,
        0,
        false);
  }

  private static NodeStatus status(NodeId leader, String condition, MemberStatus... members) {
    NodeView raft = view(leader);
    return new NodeStatus(
        new NodeId(1),
        raft,
        StateHash.EMPTY,
        "",
        condition,
        null,
        0,
        NodeStatus.LeaderStatus.NONE,
        0,
        0,
        List.of(members),
        new NodeStatus.SnapshotStatus(0, 0, 0, 0, false, 0),
        new NodeStatus.TurnStatus(0, 0, 0, 0),
        new NodeStatus.StoreStatus(1_000, false, 0),
        NodeStatus.ValueStatus.UNKNOWN,
        ConfigurationStatus.ofFounders(3));
  }
}

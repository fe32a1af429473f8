package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.contract.MemberRole.LEARNER;
import static raftkv.node.contract.MemberRole.REPLICA;
import static raftkv.node.contract.MemberRole.VOTER;
import static raftkv.node.contract.MemberRole.WIPED;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.MemberProgress;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;
import raftkv.raft.Standing;

class MetricsTest {
  private final StatusFixture node = new StatusFixture();

  @Test
  void etcdQuotaIsWhatHeapAndDiskCanHold() {
    assertThat(withFreeDisk(Long.MAX_VALUE)).contains("etcd_server_quota_backend_bytes 50000");
    assertThat(withFreeDisk(70)).contains("etcd_server_quota_backend_bytes 5070");
  }

  @Test
  void theLeaderReportsRolesQuorumAndProgress() {
    MemberProgress receiving = new MemberProgress(0, true, 900, 300, "receiving a snapshot");
    node.with(VOTER, 1, 2).with(WIPED, 3).with(4, LEARNER, Transport.CONNECTED, 0, receiving);
    node.with(REPLICA, 5).changeBlocker = "another change is in progress";

    assertThat(lines())
        .contains(
            "raftkv_configuration_index 42",
            "raftkv_role{role=\"voter\"} 1",
            "raftkv_voters 3",
            "raftkv_spare_voters 0",
            "raftkv_member_changes_blocked 1",
            "raftkv_member_role{member=\"3\",role=\"wiped\"} 1",
            "raftkv_member_role{member=\"4\",role=\"learner\"} 1",
            "raftkv_member_role{member=\"5\",role=\"replica\"} 1",
            "raftkv_member_lag_entries{member=\"4\"} 100",
            "raftkv_member_snapshot_bytes{member=\"4\"} 900",
            "raftkv_member_snapshot_sent_bytes{member=\"4\"} 300")
        .noneMatch(line -> line.contains(":9001"));
  }

  @Test
  void theLeaderReportsNoLagOfAMemberThatNeverReplied() {
    node.with(VOTER, 1, 2).with(3, VOTER, "refused", 0, MemberProgress.UNKNOWN);

    assertThat(lines())
        .contains("raftkv_member_lag_entries{member=\"2\"} 0")
        .noneMatch(line -> line.startsWith("raftkv_member_lag_entries{member=\"3\""));
  }

  @Test
  void aFollowerDoesNotGuessTheSpareVoters() {
    node.leader = new NodeId(2);
    node.with(REPLICA, 1).with(VOTER, 2);

    assertThat(lines())
        .contains("raftkv_role{role=\"replica\"} 1", "raftkv_member_connected{member=\"2\"} 1")
        .noneMatch(line -> line.contains("spare_voters") || line.contains("lag_entries"));
  }

  /** A peer has reported the removal, so the node's own log still lists it. */
  @Test
  void aRemovedNodeReportsNoMembers() {
    node.leader = null;
    node.with(VOTER, 1, 2, 3).standing = Standing.REMOVED;

    assertThat(lines())
        .contains("raftkv_role{role=\"removed\"} 1")
        .noneMatch(line -> line.contains("raftkv_member_") || line.contains("raftkv_voters"));
  }

  /** RaftkvNoLeader must fire for founders that cannot form their cluster, but not for joiners. */
  @Test
  void onlyAnUnlistedNodeIsJoining() {
    node.leader = null;
    node.standing = Standing.JOINING;
    node.condition = "joining: kv1:9001 does not answer";
    assertThat(lines())
        .contains("raftkv_role{role=\"joining\"} 1", "raftkv_healthy{condition=\"joining\"} 0");

    node.with(VOTER, 1, 2, 3);
    assertThat(lines()).contains("raftkv_role{role=\"voter\"} 1");
  }

  private List<String> lines() {
    return withFreeDisk(0);
  }

  private List<String> withFreeDisk(long bytes) {
    return StatusFixture.metrics(bytes).text(node.facts()).lines().toList();
  }
}

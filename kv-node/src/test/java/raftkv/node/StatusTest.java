package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.Written;

/** The status that a node reports of itself and of the other members. */
class StatusTest {
  @Test
  void formingClusterNamesTheMissingMembers() {
    FixedCluster cluster = new FixedCluster(3, 91);
    cluster.node(1).start();
    cluster.pass(2_000);

    NodeStatus status = cluster.node(1).status();
    Outcome<Written> outcome = cluster.await(cluster.node(1).write("x=1", true, Routing.ANY, 300));
    ReadOf read = cluster.node(1).read("x", new ReadRequest.Linearizable(), 300);

    assertThat(status.condition().text()).isEqualTo("forming: waiting for members 2, 3");
    assertThat(outcome)
        .isEqualTo(Outcome.refused(Refusal.notReady("forming: waiting for members 2, 3")));
    assertThat(cluster.await(read))
        .isEqualTo(Outcome.refused(Refusal.notReady("forming: waiting for members 2, 3")));

    cluster.node(2).start();
    cluster.node(3).start();
    cluster.awaitLeader();
    assertThat(cluster.node(1).status().condition().text()).isEmpty();
  }

  @Test
  void nodeThatLostItsDataFollowsWithoutCounting() {
    FixedCluster cluster = FixedCluster.formed(3, 92);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    cluster.await(leader.write("x=1"));
    follower.kill();
    follower.wipe();
    cluster.otherThan(leader, follower).kill();
    follower.start();
    cluster.await("it catches up", () -> "1".equals(follower.value("x")));

    assertThat(follower.status().raft().counts()).isFalse();
    assertThat(leader.status().members().get(follower.id.value() - 1).counts()).isFalse();
    cluster.pass(3_000);

    Outcome<Written> outcome = cluster.await(follower.write("y=1", true, Routing.ANY, 300));
    assertThat(outcome.refusal().sentence()).contains("does not count");
  }

  /** The other members admit its new incarnation, and after that it counts (safety rule 5.4). */
  @Test
  void nodeThatLostItsDataCountsAgainOnceTheOthersHaveAdmittedIt() {
    FixedCluster cluster = FixedCluster.formed(3, 92);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    cluster.await(leader.write("x=1"));
    follower.kill();
    follower.wipe();
    follower.start();

    cluster.await("it counts", () -> follower.status().raft().counts());
    cluster.otherThan(leader, follower).kill();

    assertThat(cluster.await(leader.write("y=1"))).matches(Outcome::isDone);
    assertThat(leader.status().members().get(follower.id.value() - 1).counts()).isTrue();
  }

  @Test
  void leaderSeesLagAndLinksOfMembers() {
    FixedCluster cluster = FixedCluster.formed(3, 93);
    KvNode leader = cluster.leaderNow();
    KvNode dead = cluster.otherThan(leader);
    cluster.pass(200);
    dead.kill();
    for (int i = 0; i < 5; i++) {
      cluster.await(leader.write("k" + i + "=1"));
    }

    MemberStatus seen = leader.status().members().get(dead.id.value() - 1);
    MemberStatus self = leader.status().members().get(leader.id.value() - 1);

    assertThat(seen.node()).isEqualTo(dead.id);
    assertThat(seen.lagEntries()).isEqualTo(5);
    assertThat(seen.linkState()).isEqualTo("refused");
    assertThat(self.isLeader()).isTrue();
    assertThat(self.lagEntries()).isZero();
  }

  @Test
  void nodeWithoutQuorumIsNotServing() {
    FixedCluster cluster = FixedCluster.formed(3, 94);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    cluster.cutOff(follower);
    cluster.pass(3_000);

    assertThat(follower.status().isReady()).isFalse();
    assertThat(leader.status().isReady()).isTrue();
  }

  @Test
  void headerNamesClusterLeaderAndState() {
    FixedCluster cluster = FixedCluster.formed(3, 95);
    KvNode leader = cluster.leaderNow();
    cluster.pass(200);
    NodeHeader header = cluster.otherThan(leader).requests().header();

    assertThat(header.clusterId()).isEqualTo(leader.status().raft().clusterId());
    assertThat(header.clusterId()).isNotNull();
    assertThat(header.leader()).isEqualTo(leader.id);
    assertThat(header.appliedIndex()).isEqualTo(leader.machine.appliedIndex());
  }

  @Test
  void tooManyOpenRequestsAreRefusedAndTheNodeServesOn() {
    FixedCluster cluster = new FixedCluster(3, 96);
    cluster.tuning = of -> limited(of, 10, of.maxAnswerBytes());
    KvNode lonely = cluster.otherThan(cluster.form());
    cluster.cutOff(lonely);
    cluster.pass(1_000);
    int refused = 0;
    for (int i = 0; i < 15; i++) {
      Answer<Outcome<Written>> answer = lonely.write("k" + i + "=1", true, Routing.ANY, 400);
      cluster.pass(1);
      refused += answer.isThere() && answer.get().isRefusedFor(Reason.OVERLOADED) ? 1 : 0;
    }
    cluster.pass(500);

    assertThat(refused).isEqualTo(5);
    assertThat(lonely.status().waitingRequests()).isZero();
  }

  /** Short commands can have large answers, and thousands of them can be under way. */
  @Test
  void limitsTheSizeOfLargeAnswers() {
    FixedCluster cluster = new FixedCluster(1, 97);
    cluster.tuning = of -> limited(of, of.maxOpenRequests(), 1_000);
    KvNode leader = cluster.form();
    // The answer to a delete contains the value.
    cluster.await(leader.write("x=" + "v".repeat(1_000)));
    cluster.await(leader.write("y=1"));
    cluster.await(leader.write("huge=" + "v".repeat(2_000)));
    leader.hang(Job.DISK);
    Answer<Outcome<Written>> first = leader.write("x=");
    cluster.pass(1);

    Answer<Outcome<Written>> tooMuch = leader.write("y=");
    Answer<Outcome<Written>> small = leader.write("z=1");
    cluster.pass(1);

    assertThat(tooMuch.isThere()).isFalse();
    assertThat(small.isThere()).isFalse();
    leader.unhang(Job.DISK);
    assertThat(cluster.await(first)).matches(Outcome::isDone);
    assertThat(cluster.await(small)).matches(Outcome::isDone);
    assertThat(cluster.await(tooMuch)).matches(Outcome::isDone);
    assertThat(leader.commands()).endsWith("z=1", "y=");
    assertThat(cluster.await(leader.write("huge=")))
        .as("one write is always accepted")
        .matches(Outcome::isDone);
  }

  private static NodeConfig limited(NodeConfig of, int maxOpenRequests, long maxAnswerBytes) {
    return new NodeConfig(
        of.raft(),
        256,
        8 << 20,
        8_192,
        32 << 20,
        maxOpenRequests,
        1_024,
        1 << 20,
        maxAnswerBytes,
        of.rerouteNanos(),
        of.diskHangNanos(),
        of.digestNanos(),
        of.upgradeDelayNanos(),
        of.snapshots(),
        LogPolicy.DEFAULT,
        JoinSettings.NONE,
        false);
  }
}

package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.StateHash;
import raftkv.ports.Written;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.Put;

/** Forming of a cluster, replication, failures and catching up, in one thread. */
class ClusterTest {
  private static void assertEqualStates(FixedCluster cluster) {
    cluster.await(
        "equal states",
        () -> {
          long index = cluster.leaderNow().machine.appliedIndex();
          return cluster.running().stream().allMatch(n -> n.machine.appliedIndex() == index);
        });
    StateHash hash = cluster.leaderNow().machine.hash();
    for (KvNode node : cluster.running()) {
      assertThat(node.machine.hash()).isEqualTo(hash);
    }
  }

  @Test
  void threeNodesElectAndReplicate() {
    FixedCluster cluster = FixedCluster.formed(3, 1);

    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    for (int i = 1; i <= 100; i++) {
      answers.add(cluster.leaderNow().write("key" + i + "=value" + i));
    }
    for (Answer<Outcome<Written>> answer : answers) {
      assertThat(cluster.await(answer)).matches(Outcome::isDone);
    }

    assertEqualStates(cluster);
    for (KvNode node : cluster.running()) {
      assertThat(node.read("key100").isThere()).isFalse();
      ReadOf read = node.read("key100");
      cluster.await(read);
      assertThat(read.value()).isEqualTo("value100");
    }
  }

  @Test
  void clusterOfOneServesAtOnce() {
    FixedCluster cluster = FixedCluster.formed(1, 2);

    assertThat(cluster.await(cluster.node(1).write("a=1"))).matches(Outcome::isDone);
    ReadOf read = cluster.node(1).read("a");
    cluster.await(read);

    assertThat(read.value()).isEqualTo("1");
  }

  @Test
  void writeThroughFollowerIsForwarded() {
    FixedCluster cluster = FixedCluster.formed(3, 3);
    KvNode follower = cluster.otherThan(cluster.leaderNow());

    Outcome<Written> outcome = cluster.await(follower.write("a=1"));

    assertThat(outcome).matches(Outcome::isDone);
    long index = outcome.get().position().index();
    assertThat(AnswerCodec.decode(outcome.get().answer()))
        .isEqualTo(new Put.Done(index, index, 1, false));
  }

  @Test
  void leaderOnlyWriteIsRefusedByFollowerWithHint() {
    FixedCluster cluster = FixedCluster.formed(3, 4);
    KvNode leader = cluster.leaderNow();

    Outcome<Written> outcome =
        cluster.await(cluster.otherThan(leader).write("a=1", true, Routing.LEADER_ONLY, 1_000));

    assertThat(outcome).isEqualTo(Outcome.refused(Refusal.notLeader()));
    assertThat(outcome.refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
  }

  @Test
  void lossOfTheLeaderLosesNoAcknowledgedWrite() {
    FixedCluster cluster = FixedCluster.formed(3, 5);
    KvNode old = cluster.leaderNow();
    cluster.await(old.write("before=1"));

    long killed = cluster.time.nowNanos();
    old.kill();
    KvNode leader = cluster.awaitLeader();
    long electedMillis = (cluster.time.nowNanos() - killed) / VirtualTime.MILLI;
    cluster.await(leader.write("after=2"));
    ReadOf read = cluster.otherThan(leader).read("before");
    cluster.await(read);

    assertThat(electedMillis).isLessThan(500);
    assertThat(read.value()).isEqualTo("1");

    old.start();
    assertEqualStates(cluster);
    assertThat(old.value("after")).isEqualTo("2");
    assertThat(old.status().raft().leader()).isEqualTo(leader.id);
  }

  @Test
  void brokenLinkToTheLeaderStartsAnElectionWithoutWaitingForTheTimeout() {
    for (int seed = 110; seed < 120; seed++) {
      FixedCluster cluster = FixedCluster.formed(3, seed);
      KvNode old = cluster.leaderNow();
      cluster.pass(200);
      long killed = cluster.time.nowNanos();
      old.kill();
      cluster.await("another leader", () -> cluster.leader() != null);

      assertThat((cluster.time.nowNanos() - killed) / VirtualTime.MILLI).isLessThan(95);
    }
  }

  @Test
  void offlineFollowerCatchesUp() {
    FixedCluster cluster = FixedCluster.formed(3, 6);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    follower.kill();

    for (int i = 0; i < 100; i++) {
      cluster.await(cluster.leaderNow().write("k" + i + "=" + i));
    }
    follower.start();

    assertEqualStates(cluster);
    assertThat(follower.value("k99")).isEqualTo("99");
  }

  @Test
  void partitionedFollowerCatchesUpAndDoesNotDisturb() {
    FixedCluster cluster = FixedCluster.formed(3, 7);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    long term = leader.status().raft().term();
    cluster.cutOff(follower);

    for (int i = 0; i < 100; i++) {
      cluster.await(leader.write("k" + i + "=" + i));
    }
    cluster.pass(2_000);
    cluster.network.heal();

    assertEqualStates(cluster);
    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(leader.status().raft().term()).isEqualTo(term);
  }

  @Test
  void partitionedLeaderServesNoStaleReadAndCatchesUp() {
    FixedCluster cluster = FixedCluster.formed(3, 8);
    KvNode old = cluster.leaderNow();
    cluster.await(old.write("x=1"));
    cluster.cutOff(old);
    ReadOf early = old.read("x", new ReadRequest.Linearizable(), 3_000);

    KvNode leader = cluster.awaitLeaderOtherThan(old);
    cluster.await(leader.write("x=2"));
    ReadOf late = old.read("x", new ReadRequest.Linearizable(), 1_000);
    cluster.await(late);

    assertThat(early.isServed()).isFalse();
    assertThat(late.get()).matches(outcome -> outcome.isRefusedFor(Reason.NO_LEADER));

    cluster.network.heal();
    ReadOf healed = old.read("x");
    cluster.await(healed);
    cluster.await(early);
    assertThat(healed.value()).isEqualTo("2");
    assertThat(early.isServed() ? early.value() : "2").isEqualTo("2");
    assertEqualStates(cluster);
  }

  @Test
  void pausedLeaderServesNoStaleReadFromOldAcks() {
    FixedCluster cluster = FixedCluster.formed(3, 9);
    KvNode old = cluster.leaderNow();
    cluster.await(old.write("x=1"));

    old.pause();
    cluster.await(cluster.awaitLeaderOtherThan(old).write("x=2"));
    ReadOf read = old.read("x");
    old.resume();
    cluster.await(read);

    assertThat(read.value()).isEqualTo("2");
  }

  @Test
  void keepsAcknowledgedWritesWhenAllNodesAreKilled() {
    FixedCluster cluster = FixedCluster.formed(3, 10);
    for (int i = 0; i < 20; i++) {
      cluster.await(cluster.leaderNow().write("k" + i + "=" + i));
    }

    cluster.running().forEach(KvNode::kill);
    cluster.form();

    ReadOf read = cluster.node(2).read("k19");
    cluster.await(read);
    assertThat(read.value()).isEqualTo("19");
    assertEqualStates(cluster);
  }
}

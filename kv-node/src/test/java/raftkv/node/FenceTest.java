package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.ReadRequest.Linearizable;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.ports.StateHash;
import raftkv.ports.Written;

/** Replicas whose states differ (safety rule 7.1). */
class FenceTest {
  private static FixedCluster withSomeData(long seed) {
    FixedCluster cluster = FixedCluster.formed(3, seed);
    for (int i = 0; i < 5; i++) {
      cluster.await(cluster.leaderNow().write("k" + i + "=1"));
    }
    cluster.pass(300);
    return cluster;
  }

  @Test
  void equalReplicasAreNeverFenced() {
    FixedCluster cluster = withSomeData(81);
    cluster.pass(5_000);

    for (KvNode node : cluster.running()) {
      assertThat(node.status().condition().text()).isEmpty();
      assertThat(node.status().fence()).isNull();
    }
  }

  @Test
  void followerInTheMinorityFencesItselfAndGivesNoResults() {
    FixedCluster cluster = withSomeData(82);
    KvNode follower = cluster.otherThan(cluster.leaderNow());

    follower.diverge("k1");
    cluster.await("the fence", () -> follower.status().fence() != null);

    assertThat(follower.status().condition().text()).isEqualTo("fenced");
    assertThat(cluster.await(follower.read("k1")))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(cluster.await(follower.read("k1", new Stale(0, 0), 500)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(cluster.await(follower.stateHash(0, 500)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(cluster.await(follower.write("via=1"))).matches(Outcome::isDone);
    cluster.pass(3_000);
    assertThat(cluster.leaderNow().status().condition().text()).isEmpty();
  }

  @Test
  void leaderInTheMinorityFencesItselfAndTransfers() {
    FixedCluster cluster = withSomeData(83);
    KvNode old = cluster.leaderNow();

    old.diverge("k1");
    KvNode leader = cluster.awaitLeaderOtherThan(old);

    assertThat(old.status().condition().text()).isEqualTo("fenced");
    assertThat(cluster.await(leader.write("x=1"))).matches(Outcome::isDone);
    ReadOf read = leader.read("x");
    cluster.await(read);
    assertThat(read.value()).isEqualTo("1");
  }

  @Test
  void fenceIsDurableBeforeItIsReportedAndNoResultIsGivenMeanwhile() {
    FixedCluster cluster = withSomeData(84);
    KvNode old = cluster.leaderNow();
    old.hang(Job.FILE);
    old.diverge("k1");
    cluster.await("the fence is being written", () -> old.isWaitingFor(Job.FILE));
    ReadOf read = old.read("k1", new Linearizable(), 2_000);
    ReadOf stale = old.read("k1", new Stale(0, 0), 2_000);
    Answer<Outcome<Written>> write = old.write("x=1", false, Routing.ANY, 3_000);
    Answer<Outcome<HashAnswer>> hash = old.stateHash(0, 2_000);
    Answer<Outcome<HashAnswer>> hashOfBefore = old.stateHash(old.machine.appliedIndex() - 1, 2_000);
    cluster.pass(30);

    assertThat(old.status().fence()).isNull();
    assertThat(read.isThere()).isFalse();
    assertThat(stale.isThere()).isFalse();
    assertThat(hash.get()).isEqualTo(Outcome.refused(Refusal.notReady("comparing its state")));
    assertThat(hashOfBefore.get()).isEqualTo(hash.get());

    old.unhang(Job.FILE);
    assertThat(cluster.await(read)).matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(cluster.await(stale))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(old.status().fence()).isEqualTo(old.storedFence());
    assertThat(cluster.await(write)).matches(Outcome::isDone);
  }

  @Test
  void openWritesAreUnknownWhenTheReplicaIsFenced() {
    FixedCluster cluster = withSomeData(85);
    KvNode old = cluster.leaderNow();
    cluster.running().stream().filter(n -> n != old).forEach(n -> n.hang(Job.DISK));
    Answer<Outcome<Written>> write = old.write("x=1", true, Routing.ANY, 3_000);
    cluster.pass(1);
    old.diverge("k1");

    assertThat(cluster.await(write))
        .isEqualTo(Outcome.refused(Refusal.unknown(Refusal.Cause.FENCED, true)));
    cluster.running().forEach(node -> node.unhang(Job.DISK));
  }

  @Test
  void fenceSurvivesARestart() {
    FixedCluster cluster = withSomeData(86);
    KvNode follower = cluster.otherThan(cluster.leaderNow());
    follower.diverge("k1");
    cluster.await("the fence", () -> follower.status().fence() != null);
    follower.kill();
    follower.start();
    cluster.pass(500);

    assertThat(follower.status().condition().text()).isEqualTo("fenced");
    assertThat(cluster.await(follower.read("k1", new Stale(0, 0), 500)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
  }

  /** A fenced node still appends entries and votes. */
  @Test
  void fencedFollowerStillHelpsToCommit() {
    FixedCluster cluster = withSomeData(87);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    follower.diverge("k1");
    cluster.await("the fence", () -> follower.status().fence() != null);

    cluster.otherThan(leader, follower).kill();

    assertThat(cluster.await(leader.write("x=1"))).matches(Outcome::isDone);
  }

  /** If a third replica runs, the correct replicas are in doubt only for a round trip. */
  @Test
  void doubtEndsWhenTheThirdReplicaAnswers() {
    FixedCluster cluster = new FixedCluster(3, 90);
    for (int id = 1; id <= 3; id++) {
      cluster.node(id).start();
      // Otherwise all replicas would send their hashes at the same time anyway.
      cluster.pass(310);
    }
    KvNode leader = cluster.awaitLeader();
    KvNode follower = cluster.otherThan(leader);
    cluster.await(leader.write("x=1"));
    cluster.await("the write", () -> follower.value("x") != null);
    follower.diverge("x");
    int doubtful = 0;
    boolean fenced = false;
    for (int i = 0; i < 2_500; i++) {
      cluster.pass(1);
      fenced |= follower.status().fence() != null;
      doubtful += leader.status().condition().text().equals("diverged") ? 1 : 0;
    }

    assertThat(fenced).isTrue();
    assertThat(doubtful).isLessThan(4);
  }

  @Test
  void noReplicaServesWhileHashesDifferWithoutAMajority() {
    FixedCluster cluster = withSomeData(88);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    KvNode third = cluster.otherThan(leader, follower);
    third.kill();
    follower.diverge("k1");
    cluster.await("the doubt", () -> leader.status().condition().text().equals("diverged"));

    assertThat(cluster.await(leader.read("k1")))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(cluster.await(leader.write("x=1")))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(leader.status().fence()).isNull();

    third.start();
    cluster.await("the majority", () -> leader.status().condition().isHealthy());

    assertThat(cluster.await(leader.write("x=1"))).matches(Outcome::isDone);
    cluster.await("the fence", () -> follower.status().fence() != null);
  }

  /** The lagging replica confirms a state from before the difference. */
  @Test
  void agreementAtALowerIndexDoesNotEndTheDoubt() {
    FixedCluster cluster = withSomeData(91);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    KvNode third = cluster.otherThan(leader, follower);
    cluster.cutOff(third);
    cluster.await(leader.write("x=1"));
    follower.diverge("k1");
    cluster.await("the doubt", () -> leader.status().condition().text().equals("diverged"));

    cluster.network.loses = (from, message) -> message instanceof PeerMessage.Core;
    int[] told = new int[1];
    cluster.network.tap =
        message ->
            told[0] +=
                message instanceof PeerMessage.Digest digest
                        && digest.index() == third.machine.appliedIndex()
                    ? 1
                    : 0;
    cluster.network.heal();
    for (int i = 0; i < 2_500; i++) {
      cluster.pass(1);
      assertThat(leader.status().condition().text()).isEqualTo("diverged");
      assertThat(follower.status().condition().text()).isEqualTo("diverged");
    }

    assertThat(told[0]).isPositive();
    assertThat(third.machine.appliedIndex()).isLessThan(leader.machine.appliedIndex());
    assertThat(cluster.await(leader.read("k1", new Stale(0, 0), 500)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));

    cluster.network.loses = (from, message) -> false;
    cluster.await("the majority", () -> leader.status().condition().isHealthy());
    cluster.await("the fence", () -> follower.status().fence() != null);
  }

  /** The two equal replicas must not answer each other again and again. */
  @Test
  void differencesAtTwoIndexesCauseFewMessages() {
    FixedCluster cluster = withSomeData(93);
    KvNode leader = cluster.leaderNow();
    KvNode wrong = cluster.otherThan(leader);
    KvNode third = cluster.otherThan(leader, wrong);
    long last = leader.machine.appliedIndex();
    int[] told = new int[1];
    cluster.network.tap = message -> told[0] += message instanceof PeerMessage.Digest ? 1 : 0;

    for (long index = last - 1; index <= last; index++) {
      for (KvNode other : List.of(leader, third)) {
        PeerMessage differs = new PeerMessage.Digest(index, new StateHash(1, index));
        cluster.network.connected(wrong.id).send(other.id, differs);
      }
    }
    cluster.pass(900);

    assertThat(told[0]).isBetween(8, 24);
  }

  /**
   * The third replica needs a snapshot before it can show which of the others is right. A majority
   * has confirmed every stored snapshot, so even a leader in doubt may send one (safety rule 7.2).
   */
  @Test
  void aLeaderInDoubtSendsItsStoredSnapshotToTheThirdReplica() {
    FixedCluster cluster = SnapshotFixture.formed(92);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    KvNode third = cluster.otherThan(leader, follower);
    third.kill();
    SnapshotFixture.fill(cluster, 150);
    follower.diverge("k1");
    cluster.await("the doubt", () -> leader.status().condition().text().equals("diverged"));
    int taken = leader.probe.taken;

    third.start();
    cluster.await("the majority", () -> leader.status().condition().isHealthy());

    assertThat(third.probe.arrived).isPositive();
    assertThat(leader.probe.taken).as("no snapshot of a state in doubt").isEqualTo(taken);
    cluster.await("the fence", () -> follower.status().fence() != null);
  }

  @Test
  void stateHashIsAnsweredFromTheRingOrWaitedFor() {
    FixedCluster cluster = withSomeData(89);
    KvNode leader = cluster.leaderNow();
    long index = leader.machine.appliedIndex();
    HashAnswer now = cluster.await(leader.stateHash(0, 500)).get();
    Answer<Outcome<HashAnswer>> future = leader.stateHash(index + 1, 2_000);
    Answer<Outcome<HashAnswer>> tooFar = leader.stateHash(index + 9, 300);
    cluster.await(leader.write("more=1"));

    assertThat(now.index()).isEqualTo(index);
    assertThat(cluster.await(leader.stateHash(index, 500))).isEqualTo(Outcome.of(now));
    assertThat(cluster.await(future).get().index()).isEqualTo(index + 1);
    assertThat(cluster.await(tooFar))
        .isEqualTo(Outcome.refused(Refusal.futureIndex(index + 9, index + 1)));
  }
}

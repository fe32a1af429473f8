package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;

/** Stopping a node, as SIGTERM does, and leadership transfers. */
class StopTest {
  private static Answer<Boolean> stop(KvNode node) {
    Answer<Boolean> stopped = new Answer<>();
    node.stop(() -> stopped.accept(true));
    return stopped;
  }

  @Test
  void stoppingLeaderHandsOverAndAnswersEveryWrite() {
    FixedCluster cluster = FixedCluster.formed(3, 61);
    KvNode old = cluster.leaderNow();
    KvNode follower = cluster.otherThan(old);
    List<Answer<Outcome<Written>>> answers = new ArrayList<>();
    Answer<Boolean> stopped = new Answer<>();
    long began = cluster.time.nowNanos();
    for (int i = 0; i < 60; i++) {
      answers.add(old.write("a" + i + "=1", false, Routing.ANY, 5_000));
      answers.add(follower.write("b" + i + "=1", false, Routing.ANY, 5_000));
      if (i == 20) {
        began = cluster.time.nowNanos();
        old.stop(() -> stopped.accept(true));
      }
      cluster.time.pass(200_000);
    }

    cluster.await(stopped);
    long took = (cluster.time.nowNanos() - began) / VirtualTime.MILLI;
    for (Answer<Outcome<Written>> answer : answers) {
      assertThat(cluster.await(answer)).matches(Outcome::isDone);
    }
    assertThat(took).isLessThan(300);
    assertThat(cluster.leaderNow()).isNotSameAs(old);
  }

  @Test
  void writeThatReturnsFromTheOldLeaderGoesToTheNewOneWithoutBackoff() {
    FixedCluster cluster = FixedCluster.formed(3, 69);
    KvNode old = cluster.leaderNow();
    cluster.pass(200);
    long usualNanos = cluster.network.latencyNanos;
    cluster.network.latencyNanos = 10 * VirtualTime.MILLI;
    Answer<Outcome<Written>> write = cluster.otherThan(old).write("x=1");
    cluster.time.pass(1_000);
    cluster.network.latencyNanos = usualNanos;

    old.transfer(null);
    cluster.pass(16);

    assertThat(cluster.leaderNow()).isNotSameAs(old);
    assertThat(write.isThere()).isTrue();
    assertThat(write.get()).matches(Outcome::isDone);
  }

  @Test
  void leaderHandsOverAfter250MillisecondsAndServesUntilItsClientsHaveLeft() {
    FixedCluster cluster = FixedCluster.formed(3, 70);
    KvNode old = cluster.leaderNow();
    cluster.pass(200);
    Answer<Boolean> stopped = new Answer<>();

    old.drain(() -> stopped.accept(true));
    cluster.pass(200);
    assertThat(old.status().isReady()).isFalse();
    assertThat(cluster.await(old.write("x=1"))).matches(Outcome::isDone);
    assertThat(cluster.leaderNow()).isSameAs(old);
    cluster.pass(70);
    assertThat(cluster.leaderNow()).isNotSameAs(old);

    // Only this node makes a majority now.
    cluster.otherThan(old, cluster.leaderNow()).kill();
    cluster.pass(5_000);
    assertThat(cluster.await(old.write("x=2"))).matches(Outcome::isDone);
    assertThat(stopped.isThere()).isFalse();
    old.onClientsLeft();
    cluster.pass(1);
    assertThat(stopped.isThere()).isTrue();
  }

  @Test
  void nodeAloneServesWhileItDrainsAndEndsAfterEightSeconds() {
    FixedCluster cluster = FixedCluster.formed(1, 71);
    Answer<Boolean> stopped = new Answer<>();

    cluster.node(1).drain(() -> stopped.accept(true));
    cluster.pass(7_900);

    assertThat(cluster.await(cluster.node(1).write("x=1"))).matches(Outcome::isDone);
    assertThat(stopped.isThere()).isFalse();
    cluster.pass(101);
    assertThat(stopped.isThere()).isTrue();
  }

  @Test
  void writeWhoseFsyncTakesSecondsGetsItsResponse() {
    FixedCluster cluster = FixedCluster.formed(1, 72);
    cluster.node(1).forceNanos = 2_000 * VirtualTime.MILLI;
    Answer<Outcome<Written>> write = cluster.node(1).write("x=1", false, Routing.ANY, 5_000);
    cluster.pass(1);

    cluster.await(stop(cluster.node(1)));

    assertThat(write.get()).matches(Outcome::isDone);
  }

  @Test
  void idleLeaderEndsOnlyWhenAnotherNodeLeads() {
    FixedCluster cluster = FixedCluster.formed(3, 67);
    KvNode old = cluster.leaderNow();
    cluster.pass(200);

    cluster.await(stop(old));

    NodeId leader = old.status().raft().leader();
    assertThat(leader).isNotNull().isNotEqualTo(old.id);
  }

  @Test
  void stoppingNodeIsNotServingAndDoesNotTakeOverLeadership() {
    FixedCluster cluster = FixedCluster.formed(3, 62);
    KvNode leader = cluster.leaderNow();
    KvNode follower = cluster.otherThan(leader);
    // A write that cannot be decided keeps the follower from ending.
    leader.hang(Job.DISK);
    cluster.otherThan(leader, follower).hang(Job.DISK);
    follower.write("x=1");
    cluster.pass(1);

    stop(follower);
    cluster.pass(1);

    assertThat(follower.status().condition().text()).isEqualTo("stopping");
    assertThat(follower.status().isReady()).isFalse();
    cluster.pass(60);
    assertThat(cluster.await(leader.transfer(follower.id)))
        .isEqualTo(Outcome.refused(Refusal.noTarget()));
  }

  @Test
  void stopWithoutAQuorumEndsInTimeWithCorrectAnswers() {
    FixedCluster cluster = FixedCluster.formed(3, 63);
    KvNode leader = cluster.leaderNow();
    cluster.cutOff(leader);
    Answer<Outcome<Written>> proposed = leader.write("x=1");
    cluster.pass(1);
    long began = cluster.time.nowNanos();
    Answer<Boolean> stopped = stop(leader);
    Answer<Outcome<Written>> late = leader.write("y=1");
    ReadOf read = leader.read("x");
    cluster.await(stopped);

    assertThat((cluster.time.nowNanos() - began) / VirtualTime.MILLI).isLessThan(1_100);
    assertThat(cluster.await(proposed).refusal().fate()).isEqualTo(Refusal.Fate.UNKNOWN);
    assertThat(cluster.await(late).isDone()).isFalse();
    assertThat(cluster.await(read)).isEqualTo(Outcome.refused(Refusal.notReady("stopping")));
    assertThat(cluster.await(leader.write("z=1")))
        .isEqualTo(Outcome.refused(Refusal.notReady("stopping")));
  }

  /** No deadline expires after the node has ended, so all requests must be answered before. */
  @Test
  void answersAllWaitingRequestsWhenTheNodeEnds() {
    FixedCluster cluster = FixedCluster.formed(3, 68);
    KvNode old = cluster.leaderNow();
    cluster.pass(100);
    // Another node takes over, but its messages are lost.
    cluster.network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().message() instanceof RaftMessage.AppendEntries;
    Answer<Outcome<HashAnswer>> hash = old.stateHash(1_000, 20_000);
    Answer<Outcome<NodeId>> transfer = old.transfer(null);
    cluster.pass(20);
    assertThat(transfer.isThere()).isFalse();

    cluster.await(stop(old));
    cluster.pass(30_000);

    assertThat(hash.isThere()).isTrue();
    assertThat(hash.get()).isEqualTo(Outcome.refused(Refusal.notReady("stopping")));
    assertThat(transfer.isThere()).isTrue();
    assertThat(transfer.get()).isEqualTo(Outcome.refused(Refusal.notReady("stopping")));
    assertThat(cluster.await(old.transfer(null))).isEqualTo(transfer.get());
    assertThat(cluster.await(old.stateHash(1_000, 500))).isEqualTo(hash.get());
    assertThat(old.status().waitingRequests()).isZero();
  }

  @Test
  void nodeAloneStopsAtOnceWithItsWritesDecided() {
    FixedCluster cluster = FixedCluster.formed(1, 64);
    Answer<Outcome<Written>> write = cluster.node(1).write("x=1");
    cluster.time.pass(1_000);
    long began = cluster.time.nowNanos();

    cluster.await(stop(cluster.node(1)));

    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(cluster.time.nowNanos() - began).isLessThan(5 * VirtualTime.MILLI);
  }

  @Test
  void transferToNamedMemberIsAnsweredWithTheNewLeader() {
    FixedCluster cluster = FixedCluster.formed(3, 65);
    KvNode old = cluster.leaderNow();
    NodeId target = cluster.otherThan(old).id;

    assertThat(cluster.await(old.transfer(target))).isEqualTo(Outcome.of(target));
    assertThat(cluster.leaderNow().id).isEqualTo(target);
    assertThat(cluster.await(old.transfer(null))).isEqualTo(Outcome.refused(Refusal.notLeader()));
  }

  @Test
  void transferToUnreachableMemberIsRefused() {
    FixedCluster cluster = FixedCluster.formed(3, 66);
    KvNode old = cluster.leaderNow();
    KvNode target = cluster.otherThan(old);
    cluster.cutOff(target);
    cluster.pass(1_000);

    assertThat(cluster.await(old.transfer(target.id)))
        .isEqualTo(Outcome.refused(Refusal.noTarget()));
    assertThat(cluster.await(old.write("x=1"))).matches(Outcome::isDone);
  }
}

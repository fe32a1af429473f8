package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Shortage;
import raftkv.node.Answer;
import raftkv.node.FixedCluster;
import raftkv.node.KvNode;
import raftkv.node.ReadOf;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.LogCapacity;
import raftkv.ports.Written;

/** Full disks (safety rule 7.5). */
class CapacityWatchTest {
  @Test
  void leaderWithAFullDiskHandsOverToANodeWithRoom() {
    FixedCluster cluster = FixedCluster.formed(3, 81);
    KvNode old = cluster.leaderNow();
    old.probe.room = LogCapacity.RESERVE;

    Answer<Outcome<Written>> write = old.write("x=1");
    KvNode leader = cluster.awaitLeaderOtherThan(old);

    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(cluster.await(leader.write("y=1"))).matches(Outcome::isDone);
    cluster.pass(1_000);
    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(old.status().condition().text()).isEqualTo("disk full");
    assertThat(old.status().isReady()).isTrue();
    assertThat(cluster.await(leader.transfer(old.id)))
        .isEqualTo(Outcome.refused(Refusal.noTarget()));
  }

  @Test
  void aWriteWaitsBrieflyForTheOnlyPeerWithRoom() {
    FixedCluster cluster = FixedCluster.formed(3, 87);
    KvNode leader = cluster.leaderNow();
    List<KvNode> followers = cluster.running().stream().filter(node -> node != leader).toList();
    followers.get(0).probe.room = LogCapacity.RESERVE;
    followers.get(1).kill();
    cluster.pass(500);

    long began = cluster.time.nowNanos();
    assertThat(cluster.await(leader.write("x=1"))).isEqualTo(Outcome.refused(Refusal.diskFull()));
    assertThat(Duration.ofNanos(cluster.time.nowNanos() - began).toMillis()).isBetween(600L, 700L);
    assertThat(cluster.await(leader.write("x=1", true, Routing.ANY, 200)))
        .as("a deadline within the wait")
        .isEqualTo(Outcome.refused(Refusal.diskFull()));

    Answer<Outcome<Written>> write = leader.write("x=1");
    cluster.pass(100);
    followers.get(1).start();
    assertThat(cluster.await(write)).matches(Outcome::isDone);
  }

  @Test
  void refusesWritesBeforeTheyAreProposedWhenNoMajorityHasRoom() {
    FixedCluster cluster = FixedCluster.formed(3, 82);
    KvNode leader = cluster.leaderNow();
    cluster.await(leader.write("x=1"));
    cluster.running().forEach(node -> node.probe.room = LogCapacity.RESERVE);
    cluster.pass(500);
    long last = cluster.leaderNow().status().raft().lastIndex();

    for (KvNode node : cluster.running()) {
      long began = cluster.time.nowNanos();
      Outcome<Written> outcome = cluster.await(node.write("y=1"));
      assertThat(Duration.ofNanos(cluster.time.nowNanos() - began).toMillis()).isLessThan(50);
      assertThat(outcome).isEqualTo(Outcome.refused(Refusal.diskFull()));
      assertThat(outcome.refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
      ReadOf read = node.read("x");
      cluster.pass(200);
      assertThat(read.value()).isEqualTo("1");
    }

    assertThat(cluster.leaderNow().status().raft().lastIndex()).isEqualTo(last);
  }

  @Test
  void acceptsDeletesUntilTheReserveIsUsedUp() {
    FixedCluster cluster = new FixedCluster(3, 83);
    cluster.startAll();
    KvNode leader = cluster.awaitLeader();
    cluster.running().forEach(node -> node.probe.room = LogCapacity.RESERVE);
    cluster.pass(500);

    assertThat(cluster.await(leader.write("x="))).matches(Outcome::isDone);
    assertThat(cluster.await(leader.write("y=1"))).isEqualTo(Outcome.refused(Refusal.diskFull()));
    cluster.running().forEach(node -> node.probe.room = LogCapacity.NONE);
    assertThat(cluster.await(leader.write("x="))).isEqualTo(Outcome.refused(Refusal.diskFull()));
  }

  @Test
  void servesAgainWithoutARestartWhenTheDiskHasSpace() {
    FixedCluster cluster = FixedCluster.formed(3, 84);
    cluster.running().forEach(node -> node.probe.room = LogCapacity.NONE);
    cluster.pass(500);
    KvNode leader = cluster.leaderNow();
    assertThat(cluster.await(leader.write("x=1"))).isEqualTo(Outcome.refused(Refusal.diskFull()));

    cluster.running().forEach(node -> node.probe.room = LogCapacity.FREE);
    cluster.pass(9_000);
    assertThat(cluster.await(leader.write("x=1")))
        .as("the disk has had space for less than 10 s")
        .isEqualTo(Outcome.refused(Refusal.diskFull()));
    cluster.pass(2_000);

    assertThat(cluster.await(leader.write("x=1"))).matches(Outcome::isDone);
    assertThat(leader.status().condition().text()).isEmpty();
  }

  /** The answer must not say that the disk is full, because deleting keys would not help. */
  @Test
  void reportsMissingDescriptorsAndServesAgainAtOnce() {
    FixedCluster cluster = FixedCluster.formed(3, 86);
    for (KvNode node : cluster.running()) {
      node.probe.room = LogCapacity.NONE;
      node.probe.shortage = Shortage.DESCRIPTORS;
    }
    cluster.pass(500);
    KvNode leader = cluster.leaderNow();

    Outcome<Written> refused = cluster.await(leader.write("x=1"));

    assertThat(refused)
        .isEqualTo(Outcome.refused(Refusal.overloaded("a node's files: too many open files")));
    assertThat(refused.refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
    assertThat(leader.status().condition().text()).isEqualTo("too many open files");
    assertThat(leader.status().isReady()).isTrue();
    cluster.running().forEach(node -> node.probe.room = LogCapacity.FREE);
    cluster.pass(1_000);
    assertThat(cluster.await(cluster.leaderNow().write("x=1"))).matches(Outcome::isDone);
  }

  /**
   * A write is refused if the queued writes would use up the reserve, even before the disk is full.
   */
  @Test
  void refusesAWriteThatExceedsTheReserve() {
    FixedCluster cluster = FixedCluster.formed(1, 85);
    KvNode node = cluster.node(1);
    node.probe.room = LogCapacity.RESERVE;

    assertThat(cluster.await(node.write("x=1"))).isEqualTo(Outcome.refused(Refusal.diskFull()));
    assertThat(List.copyOf(node.commands())).isEmpty();
  }
}

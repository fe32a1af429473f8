package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.node.Answer;
import raftkv.node.ClusterNode;
import raftkv.node.MemoryCluster;
import raftkv.node.VirtualTime;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.ExitCode;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.Refusal.Reason;
import raftkv.ports.StorageFailure;
import raftkv.ports.Written;

/** Disks that hang, are slow or fail (safety rules 6.10, 7.4, 8.6). */
class DiskWatchTest {
  @Test
  void leaderWithHangingDiskHandsOverDespiteItsHeartbeats() {
    MemoryCluster cluster = MemoryCluster.formed(3, 71);
    ClusterNode old = cluster.leaderNow();
    old.log.hangs = true;
    Answer<Outcome<Written>> write = old.write("x=1");
    long began = cluster.time.nowNanos();

    ClusterNode leader = cluster.awaitLeaderOtherThan(old);

    assertThat((cluster.time.nowNanos() - began) / VirtualTime.MILLI).isBetween(1_000L, 1_500L);
    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(cluster.await(leader.write("y=1"))).matches(Outcome::isDone);
    assertThat(old.status().condition()).isEqualTo("disk hangs");
    assertThat(cluster.await(leader.transfer(old.id)))
        .isEqualTo(Outcome.refused(Refusal.noTarget()));
  }

  /**
   * The process is stopped with SIGSTOP during a force, so the disk is not the cause of the delay.
   */
  @Test
  void pausesOfTheProcessDoNotCountAsAHangingDisk() {
    MemoryCluster cluster = MemoryCluster.formed(3, 77);
    ClusterNode node = cluster.otherThan(cluster.leaderNow());
    node.log.hangs = true;
    cluster.leaderNow().write("x=1");
    cluster.pass(50);
    node.pause();
    cluster.pass(7_873);

    node.resume();
    cluster.pass(500);
    assertThat(node.status().condition()).isEmpty();

    cluster.pass(700);
    assertThat(node.status().condition())
        .as("the disk has hung since the pause")
        .isEqualTo("disk hangs");
  }

  @Test
  void leadershipMayComeBackOnceAForceSucceeds() {
    MemoryCluster cluster = MemoryCluster.formed(3, 72);
    ClusterNode old = cluster.leaderNow();
    old.log.hangs = true;
    old.write("x=1");
    ClusterNode leader = cluster.awaitLeaderOtherThan(old);

    old.log.unhang();
    cluster.pass(200);

    assertThat(old.status().condition()).isEmpty();
    assertThat(cluster.await(leader.transfer(old.id))).isEqualTo(Outcome.of(old.id));
  }

  @Test
  void leaderStaysIfNoPeersDiskIsBetter() {
    MemoryCluster cluster = MemoryCluster.formed(3, 73);
    ClusterNode leader = cluster.leaderNow();
    cluster.running().forEach(node -> node.log.hangs = true);
    Answer<Outcome<Written>> write = leader.write("x=1");
    for (int i = 0; i < 200; i++) {
      cluster.pass(10);
      assertThat(leader.status().raft().handingOver()).isFalse();
    }

    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(leader.status().condition()).isEqualTo("disk hangs");

    cluster.running().forEach(node -> node.log.unhang());
    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(leader.status().condition()).isEmpty();
  }

  /** The leader and the faster follower are a majority. */
  @Test
  void slowDiskOfOneFollowerDelaysNoWrite() {
    MemoryCluster cluster = MemoryCluster.formed(3, 75);
    long before = nanosOf(50, cluster);
    ClusterNode leader = cluster.leaderNow();

    cluster.otherThan(leader).log.forceNanos = 700 * VirtualTime.MILLI;
    long with = nanosOf(50, cluster);

    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(with).isLessThanOrEqualTo(before + before / 10);
  }

  /** Measures the time of several writes, one after the other. */
  private static long nanosOf(int writes, MemoryCluster cluster) {
    long began = cluster.time.nowNanos();
    for (int i = 0; i < writes; i++) {
      assertThat(cluster.await(cluster.leaderNow().write("k=" + i))).matches(Outcome::isDone);
    }
    return cluster.time.nowNanos() - began;
  }

  @Test
  void limitsBytesThatAreNotDurableYet() {
    MemoryCluster cluster = new MemoryCluster(1, 74);
    cluster.tuning =
        of ->
            new NodeConfig(
                of.raft(),
                256,
                8 << 20,
                8_192,
                32 << 20,
                16_384,
                1_024,
                1 << 20,
                1_000L,
                16L << 20,
                of.rerouteNanos(),
                of.diskHangNanos(),
                of.digestNanos(),
                of.upgradeDelayNanos(),
                of.snapshots(),
                LogPolicy.DEFAULT,
                JoinSettings.NONE);
    cluster.startAll();
    ClusterNode node = cluster.awaitLeader();
    node.log.hangs = true;
    Answer<Outcome<Written>> first = node.write("x=" + "1".repeat(2_000));
    cluster.pass(1);

    Outcome<Written> second = cluster.await(node.write("y=1", true, Routing.ANY, 100));

    assertThat(second).matches(outcome -> outcome.isRefusedFor(Reason.OVERLOADED));
    assertThat(second.refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
    node.log.unhang();
    assertThat(cluster.await(first)).matches(Outcome::isDone);
    assertThat(cluster.await(node.write("y=1"))).matches(Outcome::isDone);
  }

  @Test
  void failedForceEndsTheNodeOnce() {
    MemoryCluster cluster = MemoryCluster.formed(3, 75);
    ClusterNode node = cluster.leaderNow();

    node.log.fail(new StorageFailure(ExitCode.WRITE_FAILED, "node1/000001.wal: force failed"));
    cluster.pass(1_000);

    assertThat(node.failures)
        .extracting(NodeFailure::exitCode, NodeFailure::sentence)
        .containsExactly(tuple(ExitCode.WRITE_FAILED, "node1/000001.wal: force failed"));
    cluster.awaitLeaderOtherThan(node);
  }

  /** An exception in the loop ends the node (safety rule 8.6). */
  @Test
  void entryThatCannotBeAppliedEndsTheNodeAndNamesIt() {
    MemoryCluster cluster = MemoryCluster.formed(1, 76);
    ClusterNode node = cluster.node(1);
    long index = node.status().raft().lastIndex() + 1;
    node.write("poison=1");
    cluster.pass(1_000);

    assertThat(node.failures).hasSize(1);
    assertThat(node.failures.get(0).exitCode()).isEqualTo(ExitCode.INVARIANT);
    assertThat(node.failures.get(0).sentence()).contains(index + "@1", "COMMAND");
    assertThat(List.copyOf(node.machine.commands)).isEmpty();
  }
}

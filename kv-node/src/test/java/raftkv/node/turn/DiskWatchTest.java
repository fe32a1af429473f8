package raftkv.node.turn;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.ExitCode;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.Answer;
import raftkv.node.FixedCluster;
import raftkv.node.KvNode;
import raftkv.node.VirtualTime;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.ports.Written;
import raftkv.storage.MemoryDisk;

/** Disks that hang, are slow or fail (safety rules 6.10, 7.4, 8.6). */
class DiskWatchTest {
  @Test
  void leaderWithHangingDiskHandsOverDespiteItsHeartbeats() {
    FixedCluster cluster = FixedCluster.formed(3, 71);
    KvNode old = cluster.leaderNow();
    old.hang(Job.DISK);
    Answer<Outcome<Written>> write = old.write("x=1");
    long began = cluster.time.nowNanos();

    KvNode leader = cluster.awaitLeaderOtherThan(old);

    assertThat((cluster.time.nowNanos() - began) / VirtualTime.MILLI).isBetween(1_000L, 1_500L);
    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(cluster.await(leader.write("y=1"))).matches(Outcome::isDone);
    assertThat(old.status().condition().text()).isEqualTo("disk hangs");
    assertThat(cluster.await(leader.transfer(old.id)))
        .isEqualTo(Outcome.refused(Refusal.noTarget()));
  }

  /**
   * The process is stopped with SIGSTOP during a force, so the disk is not the cause of the delay.
   */
  @Test
  void pausesOfTheProcessDoNotCountAsAHangingDisk() {
    FixedCluster cluster = FixedCluster.formed(3, 77);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.hang(Job.DISK);
    cluster.leaderNow().write("x=1");
    cluster.pass(50);
    node.pause();
    cluster.pass(7_873);

    node.resume();
    cluster.pass(500);
    assertThat(node.status().condition().text()).isEmpty();

    cluster.pass(700);
    assertThat(node.status().condition().text())
        .as("the disk has hung since the pause")
        .isEqualTo("disk hangs");
  }

  @Test
  void leadershipMayComeBackOnceAForceSucceeds() {
    FixedCluster cluster = FixedCluster.formed(3, 72);
    KvNode old = cluster.leaderNow();
    old.hang(Job.DISK);
    old.write("x=1");
    KvNode leader = cluster.awaitLeaderOtherThan(old);

    old.unhang(Job.DISK);
    cluster.pass(200);

    assertThat(old.status().condition().text()).isEmpty();
    assertThat(cluster.await(leader.transfer(old.id))).isEqualTo(Outcome.of(old.id));
  }

  @Test
  void leaderStaysIfNoPeersDiskIsBetter() {
    FixedCluster cluster = FixedCluster.formed(3, 73);
    KvNode leader = cluster.leaderNow();
    cluster.running().forEach(node -> node.hang(Job.DISK));
    Answer<Outcome<Written>> write = leader.write("x=1");
    for (int i = 0; i < 200; i++) {
      cluster.pass(10);
      assertThat(leader.status().raft().handingOver()).isFalse();
    }

    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(leader.status().condition().text()).isEqualTo("disk hangs");

    cluster.running().forEach(node -> node.unhang(Job.DISK));
    assertThat(cluster.await(write)).matches(Outcome::isDone);
    assertThat(leader.status().condition().text()).isEmpty();
  }

  /** A write every 10 ms, and fsyncs of 680 ms. Each covers the writes before its beginning. */
  @Test
  void timeInTheQueueOfASlowDiskIsNoHang() {
    NodeContext context = Contexts.blank();
    Inbox inbox = new Inbox(new VirtualTime().new Loop(), context.config);
    DiskWatch watch = new DiskWatch(context, new Patience(context, inbox));
    long lastFsync = 680;
    for (long ticket = 1; ticket <= lastFsync + 101; ticket++) {
      context.tick(ticket * 10 * VirtualTime.MILLI);
      watch.written(ticket);
      if (ticket % 68 == 0 && ticket <= lastFsync) {
        watch.persisted(ticket - 67);
      }

      assertThat(watch.isLate()).as("at write %d", ticket).isEqualTo(ticket > lastFsync + 100);
    }
  }

  /** Otherwise the node would seem well, and could be elected, for a second after each fsync. */
  @Test
  void diskHangsUntilAnFsyncEndsInTime() {
    NodeContext context = Contexts.blank();
    Inbox inbox = new Inbox(new VirtualTime().new Loop(), context.config);
    DiskWatch watch = new DiskWatch(context, new Patience(context, inbox));
    List<Long> fsyncEnds = List.of(30L, 60L, 62L);
    for (long ticket = 1; ticket <= 65; ticket++) {
      context.tick(ticket * 100 * VirtualTime.MILLI);
      watch.written(ticket);
      if (fsyncEnds.contains(ticket)) {
        watch.persisted(ticket - 1);
      }
      watch.check();

      assertThat(context.state.isDiskHung())
          .as("at write %d", ticket)
          .isEqualTo(ticket > 11 && ticket < 62);
    }
  }

  /** The leader and the faster follower are a majority. */
  @Test
  void slowDiskOfOneFollowerDelaysNoWrite() {
    FixedCluster cluster = FixedCluster.formed(3, 75);
    long before = nanosOf(50, cluster);
    KvNode leader = cluster.leaderNow();

    cluster.otherThan(leader).forceNanos = 700 * VirtualTime.MILLI;
    long with = nanosOf(50, cluster);

    assertThat(cluster.leaderNow()).isSameAs(leader);
    assertThat(with).isLessThanOrEqualTo(before + before / 10);
  }

  /** Measures the time of several writes, one after the other. */
  private static long nanosOf(int writes, FixedCluster cluster) {
    long began = cluster.time.nowNanos();
    for (int i = 0; i < writes; i++) {
      assertThat(cluster.await(cluster.leaderNow().write("k=" + i))).matches(Outcome::isDone);
    }
    return cluster.time.nowNanos() - began;
  }

  @Test
  void limitsBytesThatAreNotDurableYet() {
    FixedCluster cluster = new FixedCluster(1, 74);
    cluster.tuning = of -> of.withSnapshots(of.snapshots().withinHeap(32 * 1_000));
    cluster.startAll();
    KvNode node = cluster.awaitLeader();
    node.hang(Job.DISK);
    Answer<Outcome<Written>> first = node.write("x=" + "1".repeat(2_000));
    cluster.pass(1);

    Outcome<Written> second = cluster.await(node.write("y=1", true, Routing.ANY, 100));

    assertThat(second).matches(outcome -> outcome.isRefusedFor(Reason.OVERLOADED));
    assertThat(second.refusal().sentence()).endsWith("bytes waiting to be written to disk");
    assertThat(second.refusal().fate()).isEqualTo(Refusal.Fate.NOT_APPLIED);
    node.unhang(Job.DISK);
    assertThat(cluster.await(first)).matches(Outcome::isDone);
    assertThat(cluster.await(node.write("y=1"))).matches(Outcome::isDone);
  }

  @Test
  void failedForceEndsTheNodeOnce() {
    FixedCluster cluster = FixedCluster.formed(3, 75);
    KvNode node = cluster.leaderNow();

    node.disk.guard(MemoryDisk.Guard.fail("force segment", "Input/output error"));
    node.write("x=1");
    cluster.pass(1_000);

    assertThat(node.failures)
        .extracting(NodeFailure::exitCode)
        .containsExactly(ExitCode.WRITE_FAILED);
    assertThat(node.failures.get(0).sentence())
        .contains("segment-0000000001.wal", "Input/output error");
    cluster.awaitLeaderOtherThan(node);
  }

  /** An exception in the loop ends the node (safety rule 8.6). */
  @Test
  void entryThatCannotBeAppliedEndsTheNodeAndNamesIt() {
    FixedCluster cluster = FixedCluster.formed(1, 76);
    KvNode node = cluster.node(1);
    long index = node.status().raft().lastIndex() + 1;
    node.probe.onCommand =
        () -> {
          throw new IllegalArgumentException("poisoned");
        };
    node.write("poison=1");
    cluster.pass(1_000);

    assertThat(node.failures).hasSize(1);
    assertThat(node.failures.get(0).exitCode()).isEqualTo(ExitCode.INVARIANT);
    assertThat(node.failures.get(0).sentence()).contains(index + "@1", "COMMAND");
    assertThat(List.copyOf(node.commands())).isEmpty();
  }
}

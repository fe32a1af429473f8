package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.LogFragments;
import raftkv.ports.MemoryFragments;
import raftkv.ports.SnapshotStore;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;

/** Snapshots that are sent to other nodes: to members that lag, and to fenced ones. */
class SnapshotTransferTest {
  @Test
  void sendsASnapshotToAMemberThatLagsBehindTheLog() {
    FixedCluster cluster = SnapshotFixture.formed(204);
    KvNode laggard = cluster.otherThan(cluster.leaderNow());
    laggard.kill();
    SnapshotFixture.fill(cluster, 150);
    assertThat(laggard.storedLog().entries().size()).isLessThan(20);

    laggard.start();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(laggard.probe.arrived).isEqualTo(1);
    assertThat(laggard.value("k9")).isEqualTo("149");
    assertThat(laggard.storedLog().base().index()).isGreaterThan(40);
    SnapshotFixture.fill(cluster, 20);
    SnapshotFixture.awaitEqual(cluster);
    assertThat(laggard.probe.arrived).isEqualTo(1);
  }

  @Test
  void sendsNoSnapshotWhileTheLogHasTheEntries() {
    FixedCluster cluster = SnapshotFixture.formed(205);
    KvNode laggard = cluster.otherThan(cluster.leaderNow());
    SnapshotFixture.fill(cluster, 60);
    laggard.kill();
    SnapshotFixture.fill(cluster, 4);

    laggard.start();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(laggard.probe.arrived).isZero();
  }

  @Test
  void repeatsATransferThatBreaks() {
    FixedCluster cluster = SnapshotFixture.formed(206);
    KvNode laggard = cluster.otherThan(cluster.leaderNow());
    laggard.kill();
    SnapshotFixture.fill(cluster, 150);
    laggard.snapshotNanos = 50 * VirtualTime.MILLI;

    laggard.start();
    cluster.await("the transfer", () -> laggard.status().snapshots().arrivingBytes() > 0);
    cluster.cutOff(laggard);
    cluster.pass(400);
    assertThat(laggard.probe.arrived).isZero();
    cluster.network.heal();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(laggard.probe.arrived).isEqualTo(1);
  }

  @Test
  void aLeaderThatDiesWhileItSendsIsReplaced() {
    FixedCluster cluster = SnapshotFixture.formed(207);
    KvNode old = cluster.leaderNow();
    KvNode laggard = receiving(cluster, old, 20);

    old.kill();
    old.start();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(laggard.probe.arrived).isEqualTo(1);
    assertThat(laggard.value("k9")).isEqualTo("149");
  }

  @Test
  void aTransferEndsWithTheTermOfItsLeader() {
    FixedCluster cluster = SnapshotFixture.formed(220);
    KvNode old = cluster.leaderNow();
    KvNode laggard = receiving(cluster, old, 50);
    KvNode next = cluster.otherThan(old, laggard);

    cluster.await(old.transfer(next.id));
    cluster.pass(20);

    assertThat(cluster.network.abandoned).isEqualTo(1);
    SnapshotFixture.awaitEqual(cluster);
  }

  /** A paused process keeps its connections, so the receiver is not notified. */
  @Test
  void aPausedSenderIsReplaced() {
    FixedCluster cluster = SnapshotFixture.formed(221);
    KvNode old = cluster.leaderNow();
    KvNode laggard = receiving(cluster, old, 20);

    cluster.network.stalled = old.id;
    cluster.cutOff(old);
    cluster.await("the term ends", () -> laggard.status().snapshots().arrivingBytes() == 0);

    cluster.await("the other's", () -> laggard.probe.arrived == 1);
    cluster.await("it is loaded", () -> laggard.value("k9") != null);
    assertThat(laggard.value("k9")).isEqualTo("149");
  }

  /** The receiver abandons the old leader's snapshot even if the next leader sends none. */
  @Test
  void abandonsASnapshotWhenItsTermEnds() {
    FixedCluster cluster = SnapshotFixture.formed(223);
    KvNode old = cluster.leaderNow();
    KvNode laggard = receiving(cluster, old, 20);

    cluster.network.stalled = old.id;
    cluster.network.tellsReceivers = false;
    cluster.network.losesOffers = true;
    cluster.cutOff(old);
    long term = laggard.status().raft().term();
    cluster.await("the next term", () -> laggard.status().raft().term() > term);
    cluster.pass(100);

    assertThat(laggard.status().snapshots().arrivingBytes()).isZero();
    assertThat(laggard.probe.arrived).isZero();
  }

  @Test
  void acceptsASnapshotAgainWhenTheSenderBeginsAgain() {
    FixedCluster cluster = SnapshotFixture.formed(222);
    KvNode leader = cluster.leaderNow();
    cluster.network.tellsReceivers = false;
    KvNode laggard = receiving(cluster, leader, 20);

    cluster.cutOff(laggard);
    cluster.pass(50);
    cluster.network.heal();

    cluster.await("the second", () -> laggard.probe.arrived == 1);
    assertThat(cluster.leaderNow()).isSameAs(leader);
  }

  /**
   * A majority confirmed the snapshot before it was written, so no majority has to confirm it
   * again.
   */
  @Test
  void aLeaderWithoutAConfirmingMajoritySendsItsStoredSnapshot() {
    FixedCluster cluster = SnapshotFixture.formed(219);
    KvNode leader = cluster.leaderNow();
    KvNode laggard = cluster.otherThan(leader);
    laggard.kill();
    SnapshotFixture.fill(cluster, 150);
    cluster.otherThan(leader).kill();
    leader.kill();

    leader.start();
    laggard.start();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(laggard.probe.arrived).isEqualTo(1);
    SnapshotFixture.fill(cluster, 3);
  }

  /** A node that does not lead can also return lost entries (safety rule 6.2). */
  @Test
  void anyNodeSendsASnapshotToAMemberThatLostLogEntries() throws IOException {
    FixedCluster cluster = SnapshotFixture.formed(224);
    SnapshotFixture.fill(cluster, 150);
    Comparator<KvNode> bySnapshot = Comparator.comparingLong(node -> node.probe.snapshotIndex());
    KvNode alone = Collections.max(cluster.running(), bySnapshot);
    KvNode damaged = Collections.min(cluster.running(), bySnapshot);
    cluster.running().stream().filter(node -> node != alone).forEach(KvNode::kill);
    List<LogEntry> text = damaged.storedLog().entries().toList();
    long anchor = text.get(0).index();
    LogFragments found =
        MemoryFragments.of(
            LogPosition.ZERO, text, List.of(), damaged.storedLog().hardState(), false, anchor);
    for (String name : damaged.files(".snap")) {
      damaged.disk.delete(name);
    }
    SnapshotStore snapshots = KvNode.emptySnapshotStore(damaged.disk, cluster.time.new Loop());
    List<LogRestoration.Result> outcomes = new ArrayList<>();

    new LogRestoration(
            cluster.configOf(damaged.id),
            cluster.time.new Loop(),
            cluster.network.connect(damaged.id),
            found,
            snapshots,
            outcomes::add)
        .start();
    cluster.await("the snapshot", () -> !outcomes.isEmpty());

    assertThat(outcomes).allMatch(LogRestoration.Result.Covered.class::isInstance);
    assertThat(snapshots.newest().meta().lastIncluded().index()).isGreaterThanOrEqualTo(anchor);
    damaged.start();
    cluster.awaitLeader();
    SnapshotFixture.awaitEqual(cluster);
    SnapshotFixture.fill(cluster, 3);
  }

  /** A snapshot from the leader lifts the fence (safety rule 7.1). */
  @Test
  void aFencedReplicaIsHealedByASnapshot() {
    FixedCluster cluster = SnapshotFixture.formed(216, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 20);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.diverge("k1");
    cluster.await("the fence", () -> node.status().fence() != null);

    cluster.await("the fence is lifted", () -> node.status().condition().isHealthy());

    assertThat(node.status().fence()).isNull();
    assertThat(node.storedFence()).isNull();
    assertThat(node.value("k1")).isEqualTo("11");
    SnapshotFixture.awaitEqual(cluster);
    ReadOf read = node.read("k1", new Stale(0, 0), 500);
    cluster.await(read);
    assertThat(read.value()).isEqualTo("11");
    SnapshotFixture.fill(cluster, 5);
    SnapshotFixture.awaitEqual(cluster);
  }

  @Test
  void aFencedLeaderIsHealedOnceAnotherLeads() {
    FixedCluster cluster = SnapshotFixture.formed(217, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 20);
    KvNode old = cluster.leaderNow();
    old.diverge("k1");

    cluster.awaitLeaderOtherThan(old);
    cluster.await("the fence is lifted", () -> old.status().condition().isHealthy());

    SnapshotFixture.awaitEqual(cluster);
    assertThat(old.value("k1")).isEqualTo("11");
  }

  /**
   * The fence is lifted only when it is deleted durably. After a crash before that, the replica is
   * still fenced and gets another snapshot.
   */
  @Test
  void aReplicaStaysFencedUntilTheFenceIsDeletedDurably() {
    FixedCluster cluster = SnapshotFixture.formed(218, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 20);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.diverge("k1");
    cluster.await("the fence", () -> node.status().fence() != null);
    node.hang(Job.FILE);
    cluster.await("the fence is being lowered", () -> node.isWaitingFor(Job.FILE));
    assertThat(cluster.await(node.read("k1", new Stale(0, 0), 300)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    node.kill();
    node.start();
    cluster.pass(300);
    assertThat(node.status().condition().text()).isEqualTo("fenced");

    node.unhang(Job.FILE);
    cluster.await("the fence is lifted", () -> node.status().condition().isHealthy());

    SnapshotFixture.awaitEqual(cluster);
    assertThat(node.failures).isEmpty();
  }

  /** A follower that is receiving a snapshot, with the given milliseconds for each piece. */
  private static KvNode receiving(FixedCluster cluster, KvNode leader, long stepMillis) {
    KvNode laggard = cluster.otherThan(leader);
    laggard.kill();
    SnapshotFixture.fill(cluster, 150);
    laggard.snapshotNanos = stepMillis * VirtualTime.MILLI;
    laggard.start();
    cluster.await("the transfer", () -> laggard.status().snapshots().arrivingBytes() > 0);
    return laggard;
  }
}

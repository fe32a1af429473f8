package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.SnapshotSource;
import raftkv.ports.Written;

/** The size of the log's files. Each entry of an idle cluster takes 8 KiB there (ADR 61). */
class LogOnDiskTest {
  private static final int ENTRIES_A_FILE = 8;
  private static final long FILE = (ENTRIES_A_FILE * 8 + 4) * 1_024L;

  /**
   * A policy in which the size of entries never makes a snapshot due, but 16 files do, or 20 at any
   * index.
   */
  private static final SnapshotPolicy TWENTY_FILES =
      new SnapshotPolicy(
          5 * FILE,
          Long.MAX_VALUE,
          ENTRIES_A_FILE,
          500_000_000,
          200_000_000,
          new SnapshotPolicy.Checkpoints(16 * FILE, 2));

  private static FixedCluster quiet(long seed) {
    FixedCluster cluster = new FixedCluster(3, seed);
    cluster.tuning = config -> config.withSnapshots(TWENTY_FILES);
    cluster.segmentsOf((int) FILE);
    cluster.retainedLogBytes = 2 * FILE;
    cluster.form();
    return cluster;
  }

  @Tag("long")
  @Test
  void filesMakeASnapshotDueAndLimitTheKeptLog() {
    FixedCluster cluster = quiet(301);
    KvNode leader = cluster.leaderNow();
    for (int i = 0; i < 200 && leader.probe.logFileBytes() <= 20 * FILE; i++) {
      SnapshotFixture.trickle(cluster, 1);
    }
    cluster.pass(100);
    assertThat(cluster.running()).anyMatch(node -> node.probe.taken > 0);
    assertThat(leader.probe.taken).isZero();
    assertThat(leader.probe.logFileBytes()).isBetween(20 * FILE, 22 * FILE);

    long most = 0;
    for (int i = 0; i < 400; i++) {
      SnapshotFixture.trickle(cluster, 1);
      for (KvNode node : cluster.running()) {
        most = Math.max(most, node.probe.logFileBytes());
      }
    }

    // The log is kept back to the previous snapshot, and the leader writes one every 20 to 25.
    assertThat(most).isBetween(40 * FILE, 52 * FILE);
    for (KvNode node : cluster.running()) {
      assertThat(node.probe.taken).isBetween(2, 4);
      assertThat(node.status().raft().firstIndex()).isEqualTo(node.probe.compactedIndex + 1);
      assertThat(node.probe.compactedIndex)
          .isEqualTo(node.probe.snapshots.previous().meta().lastIncluded().index());
    }
  }

  @Test
  void aRestartStillCountsTheStoredLog() {
    FixedCluster cluster = quiet(302);
    SnapshotFixture.trickle(cluster, 100);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.kill();
    node.start();
    SnapshotFixture.trickle(cluster, 90);

    assertThat(node.probe.taken).isEqualTo(1);
  }

  /** The log does not grow on a full disk, so the missing space has to trigger the snapshot. */
  @Test
  void aSnapshotFreesAFullDisk() {
    FixedCluster cluster = quiet(303);
    cluster.running().forEach(node -> node.probe.diskBytes = 12 * FILE);

    for (int round = 0; round < 3; round++) {
      fillTheDisk(cluster);
      assertThat(leaderOf(cluster).status().condition().text()).isEqualTo("disk full");
      cluster.pass(12_000);
      assertThat(cluster.await(leaderOf(cluster).write("x=1"))).matches(Outcome::isDone);
      cluster.pass(25);
      for (KvNode node : cluster.running()) {
        // After a change of leader the files differ between the nodes. A node that is full before
        // the others still gets entries, and takes a second snapshot if they begin another file.
        assertThat(node.probe.taken).isBetween(1, round == 0 ? 1 : 2);
        node.probe.taken = 0;
        assertThat(node.probe.logFileBytes()).isLessThanOrEqualTo(2 * FILE);
        assertThat(node.probe.hurried).as("the save continues without pauses").isPositive();
      }
    }
  }

  @Tag("long")
  @Test
  void retriesASnapshotUntilThereIsSpace() {
    FixedCluster cluster = quiet(304);
    cluster.running().forEach(node -> node.probe.diskBytes = 12 * FILE);
    cluster.running().forEach(node -> node.rejectSnapshots());
    fillTheDisk(cluster);
    cluster.pass(30_000);
    assertThat(cluster.await(leaderOf(cluster).write("x=1")).refusal().reason())
        .isEqualTo(Refusal.Reason.DISK_FULL);

    cluster.running().forEach(node -> node.acceptSnapshots());
    cluster.pass(12_000);

    assertThat(cluster.await(leaderOf(cluster).write("x=1"))).matches(Outcome::isDone);
  }

  /**
   * If there is no space for a snapshot, the log that the last snapshot covers is still deleted.
   */
  @Test
  void aFullDiskKeepsNothingForMembersThatLag() {
    FixedCluster cluster = quiet(305);
    KvNode node = withLogBehindItsSnapshot(cluster);
    long before = node.probe.logFileBytes();

    node.probe.diskBytes = 6 * FILE;
    cluster.pass(100);

    assertThat(before).isGreaterThan(10 * FILE);
    assertThat(node.probe.logFileBytes()).isLessThanOrEqualTo(5 * FILE);
    cluster.pass(12_000);
    assertThat(node.status().condition().text()).isEmpty();
  }

  /** A damaged snapshot covers nothing, and the one before it does not cover enough. */
  @Test
  void aFullDiskKeepsTheLogThatOnlyADamagedSnapshotCovers() {
    FixedCluster cluster = quiet(306);
    KvNode node = withLogBehindItsSnapshot(cluster);
    node.files(".snap").forEach(name -> node.disk.damage(name, new byte[100]));
    // The node finds the damage when it reads the snapshot.
    SnapshotSource damaged = node.probe.snapshots.open(node.probe.snapshots.newest());
    damaged.read(0, 1 << 20, piece -> damaged.close());
    cluster.await("the quarantine", () -> node.probe.snapshotIndex() == 0);
    long before = node.probe.logFileBytes();

    node.probe.diskBytes = 6 * FILE;
    cluster.pass(100);

    assertThat(before).isGreaterThan(10 * FILE);
    assertThat(node.probe.logFileBytes()).isGreaterThanOrEqualTo(before);
  }

  /** A follower that starts from its snapshot and has no space for another one. */
  private static KvNode withLogBehindItsSnapshot(FixedCluster cluster) {
    SnapshotFixture.trickle(cluster, 100);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    cluster.await(node.snapshot(2_000));
    SnapshotFixture.trickle(cluster, 20);
    node.kill();
    node.start();
    SnapshotFixture.awaitEqual(cluster);
    node.rejectSnapshots();
    return node;
  }

  private static void fillTheDisk(FixedCluster cluster) {
    Outcome<Written> outcome = Outcome.refused(Refusal.noLeader());
    for (int i = 0; i < 400 && !outcome.isRefusedFor(Reason.DISK_FULL); i++) {
      outcome = cluster.await(leaderOf(cluster).write("k" + i % 10 + "=" + i));
      cluster.pass(25);
    }
    assertThat(outcome.refusal().reason()).isEqualTo(Refusal.Reason.DISK_FULL);
  }

  /** Leadership can move at any time, because each leader looks for a node with more space. */
  private static KvNode leaderOf(FixedCluster cluster) {
    cluster.await("a leader", () -> cluster.leader() != null);
    return cluster.leaderNow();
  }
}

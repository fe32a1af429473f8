package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.state.model.RequestIdentity;

/** When nodes take snapshots, and how the log is shortened after that. */
class SnapshotTest {
  @Test
  void everyNodeTakesSnapshotsAndDropsTheLog() {
    FixedCluster cluster =
        SnapshotFixture.formed(201, SnapshotFixture.SMALL.withLogBytes(2_000), 256 << 10);

    SnapshotFixture.trickle(cluster, 150);
    cluster.pass(300);

    for (KvNode node : cluster.running()) {
      NodeStatus.SnapshotStatus status = node.status().snapshots();
      assertThat(node.probe.taken).isGreaterThanOrEqualTo(2);
      assertThat(status.lastIndex()).isGreaterThan(50).isEqualTo(node.probe.snapshotIndex());
      assertThat(status.lastIndex() % 8).isZero();
      assertThat(status.logBytes()).isLessThan(4_000);
      assertThat(node.probe.compactedIndex).isGreaterThan(40).isLessThan(status.lastIndex());
      assertThat(node.status().raft().firstIndex()).isEqualTo(node.probe.compactedIndex + 1);
    }
  }

  @Test
  void membersTakeTurnsAndTheLeaderIsLast() {

    FixedCluster cluster =
        SnapshotFixture.formed(
            202,
            new SnapshotPolicy(
                1 << 30,
                Long.MAX_VALUE,
                1,
                500_000_000,
                1,
                new SnapshotPolicy.Checkpoints(1_600, 2)));
    KvNode leader = cluster.leaderNow();
    while (cluster.running().stream().noneMatch(node -> node.probe.taken > 0)) {
      SnapshotFixture.fill(cluster, 1);
    }
    assertThat(leader.probe.taken).isZero();
  }

  @Test
  void restartedNodeContinuesFromItsSnapshot() {
    FixedCluster cluster = SnapshotFixture.formed(203);
    SnapshotFixture.fill(cluster, 100);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.kill();

    node.start();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(node.commands().size()).isLessThan(70);
    assertThat(node.value("k9")).isEqualTo("99");
    assertThat(cluster.await(node.read("k9"))).matches(Outcome::isDone);
  }

  /** A state that no majority has confirmed is neither written nor sent (safety rule 7.2). */
  @Test
  void writesNoStateThatNoMajorityConfirms() {
    FixedCluster cluster = SnapshotFixture.formed(209);
    cluster.network.loses = (from, message) -> message instanceof PeerMessage.Digest;
    SnapshotFixture.fill(cluster, 100);
    cluster.pass(1_000);
    cluster.running().forEach(node -> assertThat(node.probe.taken).isZero());

    cluster.network.loses = (from, message) -> false;
    cluster.pass(2_500);

    cluster.running().forEach(node -> assertThat(node.probe.taken).isPositive());
  }

  @Test
  void aLeaderWhoseStateIsWrongWritesNothing() {
    FixedCluster cluster = SnapshotFixture.formed(210);
    KvNode leader = cluster.leaderNow();
    SnapshotFixture.fill(cluster, 12);
    // The other nodes do not receive its hash, so it is not fenced.
    cluster.network.loses = (from, message) -> message instanceof PeerMessage.Digest;
    leader.diverge("k1");
    Answer<Outcome<SnapshotFile>> forced = leader.snapshot(1_500);

    assertThat(cluster.await(forced)).matches(outcome -> outcome.isRefusedFor(Reason.NOT_READY));
    assertThat(leader.probe.taken).isZero();
  }

  @Test
  void aSnapshotIsTakenWhenAskedFor() {
    FixedCluster cluster = SnapshotFixture.formed(211, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 5);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    cluster.pass(100);

    Outcome<SnapshotFile> first = cluster.await(node.snapshot(2_000));
    Outcome<SnapshotFile> again = cluster.await(node.snapshot(2_000));

    SnapshotFile taken = first.get();
    assertThat(taken.meta().lastIncluded().index()).isEqualTo(node.machine.appliedIndex());
    assertThat(taken.hash()).isEqualTo(node.machine.hash());
    assertThat(again).isEqualTo(first);
    assertThat(node.probe.taken).isEqualTo(1);
  }

  @Test
  void aSnapshotHasOnlyDurableEntries() {
    FixedCluster cluster = SnapshotFixture.formed(212, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 5);
    KvNode leader = cluster.leaderNow();
    leader.forceNanos = 100 * VirtualTime.MILLI;
    cluster.await(leader.write("fast=1"));
    long applied = leader.machine.appliedIndex();
    assertThat(leader.status().raft().durableIndex()).isLessThan(applied);

    SnapshotFile taken = cluster.await(leader.snapshot(2_000)).get();

    long index = taken.meta().lastIncluded().index();
    assertThat(index).isGreaterThanOrEqualTo(applied);
    assertThat(leader.storedLog().entries().size()).isGreaterThanOrEqualTo(index);
  }

  @Test
  void reportsMissingSpaceAndTriesAgain() {
    FixedCluster cluster = SnapshotFixture.formed(213);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.rejectSnapshots();
    SnapshotFixture.fill(cluster, 5);
    assertThat(cluster.await(node.snapshot(2_000)))
        .matches(outcome -> outcome.isRefusedFor(Reason.DISK_FULL));
    SnapshotFixture.fill(cluster, 60);
    assertThat(node.probe.taken).isZero();

    node.acceptSnapshots();
    cluster.pass(2_000);

    assertThat(node.probe.taken).isPositive();
  }

  @Test
  void refusesWritesUntilASnapshotIsWritten() {
    FixedCluster cluster = SnapshotFixture.halfFull(214, 1_600_000);
    KvNode leader = cluster.leaderNow();
    SnapshotFixture.hangInCheckpoint(cluster, leader);
    long captured = leader.machine.appliedIndex();

    assertThat(SnapshotFixture.overwriteUntilRefused(cluster))
        .isEqualTo(Outcome.refused(Refusal.overloaded("log behind the last snapshot")));
    assertThat(leader.machine.appliedIndex() - captured).isGreaterThan(50);

    leader.unhang(Job.SNAPSHOT);
    cluster.pass(1_000);

    assertThat(cluster.await(leader.write("k=after"))).matches(Outcome::isDone);
  }

  /** A snapshot does not help if the state is too large; only deletes do (ADR 62). */
  @Test
  void acceptsOnlyDeletesWhenTheStateFillsTheHeap() {
    FixedCluster cluster = SnapshotFixture.formed(219, SnapshotPolicy.DEFAULT.withinHeap(64_000));
    KvNode leader = cluster.leaderNow();
    Outcome<Written> full = Outcome.refused(Refusal.storeFull());
    Outcome<Written> outcome = Outcome.refused(Refusal.noLeader());
    for (int i = 0; i < 100 && !outcome.equals(full); i++) {
      outcome = cluster.await(leader.write(SnapshotFixture.longKey(i) + "=1"));
      cluster.pass(100);
    }
    assertThat(outcome).isEqualTo(full);
    assertThat(leader.machine.dataBytes()).isBetween(40_000L, 41_200L);
    assertThat(cluster.await(cluster.otherThan(leader).write("k=1"))).isEqualTo(full);
    for (KvNode node : cluster.running()) {
      assertThat(node.status().condition().text()).isEqualTo("store is full");
      assertThat(node.status().isReady()).isTrue();
      assertThat(node.status().isOutOfSpace()).isTrue();
    }
    leader.checkpoint();
    assertThat(cluster.await(leader.write("k=1"))).isEqualTo(full);

    for (int i = 0; i < 3; i++) {
      assertThat(
              cluster.await(
                  leader.write(SnapshotFixture.longKey(i) + "=", false, Routing.ANY, 5_000)))
          .matches(Outcome::isDone);
    }
    assertThat(leader.status().condition().text()).isEmpty();

    assertThat(cluster.await(leader.write("k=after"))).matches(Outcome::isDone);
  }

  @Test
  void hurriesASnapshotBeforeWritesAreRefused() {
    FixedCluster cluster = SnapshotFixture.halfFull(216, 1_600_000);
    KvNode leader = cluster.leaderNow();
    KvNode slow = cluster.otherThan(leader);
    cluster.pass(2_000); // The history is trimmed, so that both nodes capture the same state.
    SnapshotFixture.hangInCheckpoint(cluster, slow);
    SnapshotFixture.hangInCheckpoint(cluster, leader);
    SnapshotFixture.fill(cluster, 100);
    assertThat(cluster.running()).allMatch(node -> node.probe.hurried == 0);

    for (int i = 0; i < 1_000 && leader.probe.hurried == 0; i++) {
      String overwrite = SnapshotFixture.longKey(i % 100) + "=2";
      assertThat(cluster.await(leader.write(overwrite))).matches(Outcome::isDone);
    }
    SnapshotFixture.fill(cluster, 10);
    SnapshotFixture.awaitEqual(cluster);

    assertThat(leader.probe.hurried).isPositive();
    assertThat(slow.probe.hurried).isPositive();
    assertThat(cluster.otherThan(leader, slow).probe.hurried).isZero();
  }

  @Test
  void aStateThatDiffersFromWhatItWritesIsFenced() {
    FixedCluster cluster = SnapshotFixture.formed(215, SnapshotPolicy.DEFAULT);
    SnapshotFixture.fill(cluster, 5);
    SnapshotFixture.awaitEqual(cluster);
    KvNode node = cluster.otherThan(cluster.leaderNow());
    node.machine.get(ValueCluster.key("k4")).keyArray()[0] = 'z';

    assertThat(cluster.await(node.snapshot(2_000)))
        .matches(outcome -> outcome.isRefusedFor(Reason.STATE_DIVERGED));
    assertThat(node.probe.taken).isZero();
  }

  /** The fate of a write at an index that a snapshot covers (safety rule 3.1). */
  @Test
  void writesThatASnapshotCoversAreAnsweredFromTheSessionsOrUnknown() {
    FixedCluster cluster = SnapshotFixture.formed(208);
    cluster.network.pieceBytes = 4_096;
    SnapshotFixture.fill(cluster, 10);
    KvNode old = cluster.leaderNow();
    cluster.cutOff(old);
    Bytes sentTwice = TextCommands.encode("known=1", RequestIdentity.of("client", 1));
    Answer<Outcome<Written>> known = old.command(sentTwice);
    Answer<Outcome<Written>> unknown = old.write("x=1", true, Routing.ANY, 5_000);
    KvNode leader = cluster.awaitLeaderOtherThan(old);
    cluster.await(leader.command(sentTwice));
    for (int i = 0; i < 72; i++) {
      cluster.await(leader.write("k" + i % 10 + "=" + i % 40));
    }
    assertThat(known.isThere()).isFalse();
    cluster.network.heal();
    SnapshotFixture.awaitEqual(cluster);

    assertThat(old.probe.arrived).isEqualTo(1);
    assertThat(known.get()).matches(Outcome::isDone);
    assertThat(unknown.get())
        .isEqualTo(Outcome.refused(Refusal.unknown(Refusal.Cause.SNAPSHOT, true)));
  }
}

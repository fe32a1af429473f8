package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.SnapshotFixture.awaitEqual;
import static raftkv.node.SnapshotFixture.fill;
import static raftkv.node.VirtualTime.MILLI;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.errors.ExitCode;
import raftkv.node.contract.NodeFailure;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.LogCapacity;
import raftkv.raft.Bytes;
import raftkv.state.model.KvValue;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Level 3, with a log that is much longer than its cache (ADR 61). */
final class LongLogTest {
  private final FixedCluster cluster = new FixedCluster(3, 61);
  private KvNode leader;
  private KvNode laggard;

  /** Forms a cluster, stops a follower, and continues without it. */
  private void form(SnapshotPolicy policy, long pinnedBytes) {
    cluster.cachedLogBytes = 500;
    cluster.tuning = config -> config.withSnapshots(policy).withLog(new LogPolicy(0, pinnedBytes));
    cluster.segmentsOf(256 << 10);
    leader = cluster.form();
    laggard = cluster.otherThan(leader);
    laggard.kill();
    fill(cluster, 200);
  }

  @Test
  void catchesAFollowerUpFromTheDisk() {
    form(SnapshotPolicy.DEFAULT, 0);
    laggard.start();
    awaitEqual(cluster);
    assertThat(laggard.probe.arrived).isZero();
  }

  @Test
  void sendsASnapshotInPlaceOfADamagedEntry() {
    form(SnapshotPolicy.DEFAULT, 0);
    leader.corruptEntry(100);
    laggard.start();
    awaitEqual(cluster);
    assertThat(laggard.probe.arrived).isEqualTo(1);
    assertThat(leader.failures).isEmpty();
  }

  @Test
  void exitsIfAnEntryIsDamagedBeforeItIsApplied() {
    form(SnapshotPolicy.DEFAULT, 0);
    leader.kill();
    leader.start();
    leader.corruptEntry(100);
    cluster.pass(100);
    assertThat(leader.machine.appliedIndex()).isEqualTo(99);
    assertThat(leader.failures).extracting(NodeFailure::exitCode).containsExactly(ExitCode.DAMAGED);
  }

  @Test
  void keepsTheLogSinceTheOlderCheckpointUntilTheDiskIsFull() {
    form(SnapshotPolicy.DEFAULT, 0);
    cluster.await(leader.snapshot(5_000));
    long older = leader.probe.snapshotIndex();
    fill(cluster, 50);
    cluster.await(leader.snapshot(5_000));
    leader.kill();
    leader.start();
    cluster.pass(1_000);
    assertThat(leader.probe.snapshotIndex()).isGreaterThan(older);
    assertThat(leader.probe.compactedIndex).isEqualTo(older);

    leader.probe.room = LogCapacity.RESERVE;
    cluster.await("compaction", () -> leader.probe.compactedIndex > older);
  }

  @Test
  void pinsTheLogUntilTheReceiverOfASnapshotHasCaughtUp() {
    long index = writeDuringATransfer(1 << 30);
    assertThat(leader.probe.compactedIndex).isLessThanOrEqualTo(index);
    awaitEqual(cluster);
    assertThat(laggard.probe.arrived).isEqualTo(1);
    cluster.await("compaction", () -> leader.probe.compactedIndex > index + 200);
  }

  @Tag("long")
  @Test
  void releasesAPinThatExceedsItsBudget() {
    long index = writeDuringATransfer(100);
    assertThat(leader.probe.compactedIndex).isGreaterThan(index);
    awaitEqual(cluster);
  }

  @Test
  @Tag("long")
  void throttlesWritesUntilASlowFollowerHasCaughtUp() {
    writeDuringATransfer(1 << 30);
    leader.forceNanos = 10 * MILLI;
    cluster.otherThan(leader, laggard).forceNanos = 10 * MILLI;
    leader.probe.entriesPerRead = 10;
    leader.logReadNanos = 150 * MILLI; // 66 entries a second, against 90 writes
    for (int writes = 0;
        leader.machine.appliedIndex() - laggard.machine.appliedIndex() > 100;
        writes += 10) {
      assertThat(writes).isLessThan(2_500);
      fill(cluster, 10);
    }
    assertThat(laggard.probe.arrived).isEqualTo(1);
  }

  @Test
  void holdsNoWritesForTheLengthOfTheLog() {
    form(SnapshotFixture.SMALL, 0);
    leader.rejectSnapshots();
    fill(cluster, 800);
    assertThat(leader.status().snapshots().logBytes())
        .isGreaterThan(20 * SnapshotFixture.SMALL.checkpoints().minBytes());
  }

  @Test
  void holdsWritesWhileACapturePinsTooMuchHeap() {
    // Each write has 4 KB in the log, and allocates 24 KB. A capture may pin 10 KB.
    form(SnapshotPolicy.DEFAULT.withinHeap(64 * 10_000), 0);
    for (int i = 0; i < 23; i++) {
      cluster.await(leader.submit(emptyValuesUnder(i + "/")));
    }
    leader.snapshotNanos = 200 * MILLI;
    leader.snapshot(5_000);
    cluster.pass(100);
    for (int i = 0; i < 2; i++) {
      assertThat(cluster.await(leader.submit(emptyValuesUnder(i + "/"))).refusal()).isNull();
      assertThat(leader.probe.snapshotIndex() > 0).as("write %d waited", i).isEqualTo(i == 1);
    }
  }

  private static Txn emptyValuesUnder(String prefix) {
    List<TxnStep> puts = new ArrayList<>();
    for (int i = 0; i < 128; i++) {
      Bytes key = Bytes.wrap((prefix + i).getBytes(StandardCharsets.UTF_8));
      puts.add(new TxnStep.Store(key, KvValue.text(""), false, TxnStep.LeaseChange.NONE, 0, false));
    }
    return new Txn(null, new TxnBranches(List.of(), puts, List.of()));
  }

  @Test
  void spacesCheckpointsByTheirSizeWithoutACap() {
    SnapshotPolicy policy = SnapshotPolicy.DEFAULT.withinHeap(256 << 20);
    assertThat(policy.checkpointBytes(0, 0)).isEqualTo(128 << 20);
    assertThat(policy.checkpointBytes(3L << 30, 0)).isEqualTo(6L << 30);
    assertThat(policy.withLogBytes(1_000).checkpointBytes(3L << 30, 0)).isEqualTo(1_000);
  }

  /** Returns the index of the snapshot, which is still in flight after several later ones. */
  private long writeDuringATransfer(long pinnedBytes) {
    form(SnapshotFixture.SMALL.withLogBytes(1_000), pinnedBytes);
    laggard.snapshotNanos = 3_000 * MILLI;
    laggard.start();
    cluster.await("the transfer", () -> laggard.status().snapshots().arrivingBytes() > 0);
    long index = leader.probe.snapshotIndex();
    fill(cluster, 400);
    cluster.pass(1_500);
    assertThat(laggard.probe.arrived).isZero();
    laggard.snapshotNanos = MILLI;
    return index;
  }
}

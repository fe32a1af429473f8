package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** Apply pauses while a checkpoint keeps too many replaced entries alive (safety rule 12.7). */
final class CheckpointPauseTest extends ValueCluster {
  private static final int KEYS = 100;
  private static final int PINNED_BYTES = 8_000;
  private static final String VALUE = "v".repeat(400);

  @Override
  NodeConfig configOf(NodeId self) {
    SnapshotPolicy usual = SnapshotPolicy.DEFAULT;
    return super.configOf(self)
        .withSnapshots(
            new SnapshotPolicy(
                usual.minFileBytes(),
                usual.heapBytes(),
                usual.interval(),
                usual.confirmNanos(),
                usual.retryNanos(),
                new SnapshotPolicy.Checkpoints(usual.checkpoints().minBytes(), 2, PINNED_BYTES)));
  }

  private void startFilled() {
    start();
    overwrite();
    awaitAgreement();
  }

  private void overwrite() {
    for (String key : keys(KEYS)) {
      write(new Put(null, key(key), KvValue.text(VALUE)));
    }
  }

  private void beginEndlessCheckpoint(KvNode node) {
    node.hang(Job.SNAPSHOT);
    node.snapshot(60_000);
    until(() -> node.status().snapshots().writing());
  }

  private NodeId leaderId() {
    return Objects.requireNonNull(second.status().raft().leader());
  }

  @Test
  void pausedFollowersKeepTheClusterCommittingAndCatchUpAfterTheirCheckpoints() {
    startFilled();
    beginEndlessCheckpoint(second);
    beginEndlessCheckpoint(third);

    overwrite();

    assertThat(third.machine.retainedBytes()).isBetween(PINNED_BYTES / 2L, 3L * PINNED_BYTES / 2);
    assertThat(third.status().raft().durableIndex()).isEqualTo(leader.machine.appliedIndex());
    second.unhang(Job.SNAPSHOT);
    third.unhang(Job.SNAPSHOT);
    awaitAgreement();
  }

  @Test
  void aBacklogInItsOwnLogIsAppliedOnlyUpToTheLimit() {
    startFilled();
    beginEndlessCheckpoint(third);
    third.pause();
    overwrite();

    third.resume();
    pass(1_000);

    assertThat(third.machine.retainedBytes()).isLessThan(3L * PINNED_BYTES / 2);
  }

  @Test
  void overwritesOfAFewKeysPauseNothing() {
    startFilled();
    compact();
    awaitAgreement();
    beginEndlessCheckpoint(third);

    for (int i = 0; i < KEYS; i++) {
      write(new Put(null, key("k" + i % 3), KvValue.text(VALUE)));
    }

    awaitAgreement();
    assertThat(third.status().snapshots().writing()).isTrue();
  }

  @Test
  void statusAndReadsNameTheCheckpoint() {
    startFilled();
    beginEndlessCheckpoint(third);
    overwrite();

    ReadOf read = third.read("k0", new ReadRequest.Linearizable(), 4_000);
    pass(4_100);

    assertThat(read.get().refusal()).isEqualTo(Refusal.notReady("waiting for a checkpoint"));
    assertThat(third.status().condition().text()).isEqualTo("waiting for a checkpoint");
    third.unhang(Job.SNAPSHOT);
    until(() -> third.status().condition().isHealthy());
  }

  @Test
  void aPausedFollowerVotesButLetsTheOtherOneLead() {
    startFilled();
    beginEndlessCheckpoint(second);
    overwrite();
    long term = second.status().raft().term();

    leader.kill();
    pass(900);

    assertThat(leaderId()).isEqualTo(third.id);
    assertThat(second.status().raft().term()).isEqualTo(term + 1);
  }

  @Test
  void ifAllRemainingNodesArePausedOneLeadsAndServesAfterItsCheckpoint() {
    startFilled();
    beginEndlessCheckpoint(second);
    beginEndlessCheckpoint(third);
    overwrite();
    long committed = leader.machine.appliedIndex();

    leader.kill();
    pass(5_000);
    assertThat(leaderId()).isIn(second.id, third.id);
    assertThat(second.machine.appliedIndex()).isLessThan(committed);
    assertThat(third.machine.appliedIndex()).isLessThan(committed);

    second.unhang(Job.SNAPSHOT);
    pass(2_000);
    assertThat(leaderId()).isEqualTo(second.id);
    assertThat(await(second.submit(put("a"))).refusal()).isNull();
  }

  private void pauseBothFollowers() {
    beginEndlessCheckpoint(second);
    beginEndlessCheckpoint(third);
    overwrite();
  }

  private KvNode electSuccessor() {
    leader.kill();
    pass(5_000);
    return leaderId().equals(second.id) ? second : third;
  }

  @Test
  void aNewLeaderAbandonsItsCheckpointResumesWhenTheWorkerHasEndedAndRetries() {
    startFilled();
    pauseBothFollowers();
    long committed = leader.machine.appliedIndex();

    KvNode successor = electSuccessor();
    assertThat(successor.probe.abandoned).isEqualTo(1);
    assertThat(successor.machine.appliedIndex()).isLessThan(committed);

    successor.unhang(Job.SNAPSHOT);
    assertThat(await(successor.submit(put("a"))).refusal()).isNull();
    assertThat(successor.probe.taken).isZero();

    KvNode other = successor == second ? third : second;
    other.unhang(Job.SNAPSHOT);
    until(() -> successor.probe.taken == 1);
    assertThat(other.probe.abandoned).isZero();
  }

  @Test
  void theRetryWaitsUntilTheBacklogIsApplied() {
    start("cold");
    overwrite();
    awaitAgreement();
    pauseBothFollowers();
    write(compareAndDelete("cold"));
    second.loadNanos = 3_000_000_000L;
    third.loadNanos = second.loadNanos;
    KvNode successor = electSuccessor();

    successor.unhang(Job.SNAPSHOT);
    pass(2_000);

    assertThat(successor.machine.get(key("cold"))).isNotNull();
    assertThat(successor.machine.retainedBytes())
        .as("not pinned again")
        .isGreaterThan(PINNED_BYTES);
  }

  @Test
  void aNewLeaderWithAFullDiskFinishesItsCheckpoint() {
    startFilled();
    pauseBothFollowers();
    second.disk.freeSpace(0);
    third.disk.freeSpace(0);
    pass(2_000);

    KvNode successor = electSuccessor();

    assertThat(leaderId()).isEqualTo(successor.id);
    assertThat(successor.probe.abandoned).isZero();
  }

  @Test
  void aLeaderThatPausesHandsOverAfterASecond() {
    startFilled();
    beginEndlessCheckpoint(leader);

    for (String key : keys(KEYS)) {
      leader.submit(new Put(null, key(key), KvValue.text(VALUE)));
    }
    pass(900);
    assertThat(leader.machine.appliedIndex()).isLessThan(second.machine.appliedIndex());
    assertThat(leaderId()).isEqualTo(leader.id);

    pass(400);
    assertThat(leaderId()).isNotEqualTo(leader.id);
    assertThat(leader.probe.abandoned).isZero();
  }

  @Test
  void aCaptureThatNobodyConfirmsHoldsApplyOnlyBriefly() {
    startFilled();
    network.loses = (from, message) -> message instanceof PeerMessage.Digest;
    write(new Put(null, key("unconfirmed"), KvValue.text("")));
    pass(10);
    third.snapshot(60_000);
    overwrite();
    assertThat(third.machine.appliedIndex()).isLessThan(leader.machine.appliedIndex());

    pass(400);

    assertThat(third.machine.appliedIndex()).isEqualTo(leader.machine.appliedIndex());
  }

  @Test
  void aFailedCheckpointEndsThePause() {
    startFilled();
    beginEndlessCheckpoint(third);
    overwrite();

    third.rejectSnapshots();
    third.unhang(Job.SNAPSHOT);

    awaitAgreement();
    assertThat(third.probe.taken).isZero();
  }
}

package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Outcome;
import raftkv.node.contract.ConfigurationStatus;
import raftkv.node.contract.MemberProgress;
import raftkv.node.contract.MemberRequest.Add;
import raftkv.node.contract.MemberRequest.Promote;
import raftkv.node.contract.MemberRequest.Remove;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.turn.LogPolicy;
import raftkv.ports.PeerMessage;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateHash;
import raftkv.raft.RaftMessage;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/** Learners serve but never count: safety rules 13.18, 13.21 and 13.22. */
final class LearnerTest extends MemberCluster {

  @Test
  void aReplicaServesAndIsNoSpareVoter() {
    form(3);
    KvNode replica = joinAsReplica(4);
    assertServes(replica);
    assertThat(replica.backsUp()).isTrue();
    assertThat(list().configuration().spareVoters()).isEqualTo(1);

    node(3).kill();
    pass(1_000);

    ConfigurationStatus configuration = await(listThrough(replica)).get().configuration();
    assertThat(configuration.voters()).isEqualTo(3);
    assertThat(configuration.spareVoters()).isZero();
    assertThat(replica.status().standing()).isEqualTo("learner");
    assertThat(replica.status().configuration().spareVoters())
        .isEqualTo(ConfigurationStatus.UNKNOWN);
  }

  @Test
  void aRestartedReplicaServesStaleReadsWithoutALeader() {
    form(1);
    KvNode replica = joinAsReplica(2);
    assertServes(replica);
    replica.checkpoint();
    node(1).kill();

    replica.restart();

    assertThat(await(read(replica, new ReadRequest.Stale(0, 0))).refusal()).isNull();
  }

  @Test
  void aSoleVoterWithAReplicaStopsAtOnceAndWritesSnapshotsAlone() {
    form(1);
    joinAsReplica(2).kill();
    assertServes(node(1));
    node(1).checkpoint();
    long before = time.nowNanos();

    node(1).stop();

    assertThat(time.nowNanos() - before).isLessThan(10 * MILLI);
  }

  @Test
  void replicasWithTheSameWrongStateDoNotOutvoteTheVoter() {
    form(1);
    List<KvNode> replicas = List.of(joinAsReplica(2), joinAsReplica(3));
    assertServes(node(1));
    pass(500);
    network.loses = (from, message) -> from.equals(id(1)) && message instanceof PeerMessage.Digest;
    long index = node(1).machine.appliedIndex();

    for (KvNode replica : replicas) {
      network.of(replica.id).send(id(1), new PeerMessage.Digest(index, new StateHash(6, 6)));
    }
    pass(100);

    assertThat(node(1).status().condition().text()).isEmpty();
  }

  @Test
  void aReplicaThatDiffersFromTheVotersFencesItself() {
    form(3);
    KvNode replica = joinAsReplica(4);
    pass(500);
    long index = replica.machine.appliedIndex();
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Digest digest
                && !digest.hash().equals(new StateHash(6, 6));

    network.of(id(1)).send(id(4), new PeerMessage.Digest(index, new StateHash(6, 6)));
    network.of(id(2)).send(id(4), new PeerMessage.Digest(index, new StateHash(6, 6)));

    awaitCondition(replica, "fenced");
    network.loses = (from, message) -> false;
    awaitRole(replica, MemberRole.REPLICA);
  }

  @Tag("long")
  @Test
  void aReplicasFullDiskDropsNoHistoryUntilItIsPromoted() {
    tuning = config -> config.withSnapshots(config.snapshots().withinHeap(1L << 30));
    formToGrow();
    KvNode replica = joinAsReplica(2);
    Put large = new Put(null, ValueCluster.key("key"), KvValue.text("v".repeat(60_000)));
    long oldest = node(1).machine.history().oldest;

    replica.disk.freeSpace(1 << 20);
    for (int i = 0; i < 600; i++) {
      write(node(1), large);
    }
    pass(500);
    assertThat(node(1).machine.history().oldest).isEqualTo(oldest);

    change(node(1), new Promote(id(2), true));
    pass(500);
    assertThat(node(1).machine.history().oldest).isGreaterThan(oldest);
  }

  @Test
  void aReplicasOwnHashConfirmsNoSnapshot() {
    form(3);
    KvNode replica = joinAsReplica(4);
    network.loses = (from, message) -> !from.equals(id(1)) && message instanceof PeerMessage.Digest;
    assertServes(replica);
    Answer<Outcome<SnapshotFile>> snapshot = new Answer<>();

    replica.requests().snapshot(new SnapshotRequest(time.nowNanos() + 3_000 * MILLI), snapshot);

    assertThat(await(snapshot).isDone()).isFalse();
  }

  @Test
  void aJoinerReceivesASnapshotUnderLoadWithoutAnElectionOrARejectedWrite() {
    formWithCompactedLog(LogPolicy.DEFAULT.pinnedBytes());
    long term = node(1).status().raft().term();
    KvNode joiner = joiner(4, address(4), false, false);
    joiner.snapshotNanos = 20 * MILLI;
    joiner.start();

    List<MemberProgress> seen = new ArrayList<>();
    while (joiner.status().role() != MemberRole.VOTER) {
      assertThat(seen).hasSizeLessThan(2_000);
      assertThat(joiner.status().isReady() && joiner.machine.appliedIndex() == 0).isFalse();
      write(node(2), put("k" + seen.size()));
      seen.add(roles().size() == 4 ? member(4).progress() : MemberProgress.UNKNOWN);
    }

    assertThat(node(1).status().raft().term()).isEqualTo(term);
    assertThat(seen)
        .anyMatch(progress ->
            progress.snapshotSentBytes() > 0
                && progress.snapshotSentBytes() < progress.snapshotBytes()
                && progress.promotionBlocker().equals("receiving a snapshot"));
    assertServes(awaitRole(joiner, MemberRole.VOTER));
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void writesAreHeldForASlowLearnerButNeverForAReplica(boolean replica) {
    formWithCompactedLog(2 << 20);
    startStalledJoiner(replica);
    Arrays.stream(ValueCluster.keys(70)).forEach(key -> write(node(1), ValueCluster.put(key)));

    long slowest = 0;
    for (int i = 0; i < 300; i++) {
      long before = time.nowNanos();
      write(node(1), put("small"));
      slowest = Math.max(slowest, time.nowNanos() - before);
      pass(7);
    }

    assertThat(slowest > 5 * MILLI).as("slowest write: %d ns", slowest).isEqualTo(!replica);
  }

  @Test
  void theSnapshotForARemovedLearnerIsAbandoned() {
    formWithCompactedLog(LogPolicy.DEFAULT.pinnedBytes());
    startStalledJoiner(false);

    change(node(1), new Remove(id(4)));
    pass(10);

    assertThat(network.abandoned).isEqualTo(1);
  }

  @Test
  void aNodeThatReusesAnIdDoesNotReportTheOldRemovalWhileItCatchesUp() {
    formWithCompactedLog(LogPolicy.DEFAULT.pinnedBytes());
    joinAsReplica(4).kill();
    change(node(1), new Remove(id(4)));
    node(1).checkpoint();
    pass(11_000);
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(id(4))
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty();
    KvNode blank = startJoiner(4);

    change(node(1), new Add(id(4), address(4), false, true));
    eventually(() -> blank.machine.appliedIndex() > 0);

    assertThat(blank.status().condition().text()).isEqualTo("joining: catching up with the leader");
    network.loses = (from, message) -> false;
    assertServes(awaitRole(blank, MemberRole.VOTER));
  }

  private void startStalledJoiner(boolean replica) {
    KvNode joiner = joiner(4, address(4), false, replica);
    joiner.snapshotNanos = 10_000 * MILLI;
    start(joiner);
    eventually(() -> joiner.status().snapshots().arrivingBytes() > 0);
  }

  private void formWithCompactedLog(long pinnedBytes) {
    tuning = config -> config.withLog(new LogPolicy(0, pinnedBytes));
    form(3);
    Arrays.stream(ValueCluster.keys(20)).forEach(key -> write(node(1), ValueCluster.put(key)));
    for (int i = 0; i < 2; i++) {
      write(node(1), put("small"));
      node(1).checkpoint();
    }
    eventually(() -> node(1).status().raft().firstIndex() > 1);
  }
}

package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.MemberRequest.Promote;
import raftkv.node.contract.MemberRole;
import raftkv.node.contract.ReadRequest;
import raftkv.ports.PeerMessage;
import raftkv.raft.RaftMessage;
import raftkv.service.auth.RebuildMonitor;
import raftkv.storage.FileFenceStore;
import raftkv.storage.MemoryDisk;

/** A node that began without data serves nothing until it has caught up (safety rule 2.5). */
final class PartialStateTest extends MemberCluster {
  private static final ReadRequest.Stale STALE = new ReadRequest.Stale(0, 0);

  /** What the node was before it lost its disk. */
  enum Past {
    FOUNDER,
    REPLICA,
    PROMOTED_REPLICA
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void restartsWhileCatchingUpDoNotEndTheWait(Past past) {
    KvNode node = wipeAndCatchUpHalfway(past);

    for (int i = 0; i < 2; i++) {
      node.restart();
      assertServesNothing(node);
    }

    network.loses = (from, message) -> false;
    eventually(() -> node.status().isReady());
    assertThat(await(read(node, STALE)).refusal()).isNull();
    assertThat(node.machine.keyCount()).isEqualTo(node(1).machine.keyCount());
  }

  @Tag("long")
  @Test
  void aDirectoryOfAnEarlierReleaseIsMarkedIfItsNodeAwaitsAdmission() throws IOException {
    KvNode node = wipeAndCatchUpHalfway(Past.FOUNDER);
    node.kill();
    node.disk.delete(FileFenceStore.PARTIAL);

    node.start();

    assertServesNothing(node);
  }

  @Test
  void aReadDuringTheCatchUpGetsTheWholeState() {
    KvNode node = wipeAndCatchUpHalfway(Past.FOUNDER);
    long committed = node(1).machine.appliedIndex();
    node.restart();
    Answer<Outcome<Long>> answer = read(node, STALE);
    pass(100);

    network.loses = (from, message) -> false;

    assertThat(await(answer).get()).isGreaterThanOrEqualTo(committed);
  }

  /** Without a quorum, the client needs time to try a node that has its data. */
  @Test
  void aStaleReadIsRefusedLongBeforeItsDeadlineIfThereIsNoLeader() {
    KvNode node = wipeAndCatchUpHalfway(Past.FOUNDER);
    node(1).kill();
    node(2).kill();
    node.restart();
    Answer<Outcome<Long>> answer = new Answer<>();

    node.requests().read(new ReadRequest(STALE, time.nowNanos() + 60_000_000_000L), answer);
    pass(2_100);

    assertThat(answer.isThere()).isTrue();
    refusalOf(answer, Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED);
  }

  @Test
  void aPowerCutRightAfterTheMarkerIsClearedLeavesAWholeStateThatNeedsNoLeader() {
    KvNode node = wipeAndCatchUpHalfway(Past.REPLICA);
    long committed = node(1).machine.appliedIndex();
    network.loses = (from, message) -> false;
    until(() -> !node.isPartial());
    running().toList().forEach(KvNode::kill);

    node.start();

    assertThat(await(read(node, STALE)).get()).isGreaterThanOrEqualTo(committed);
  }

  @Test
  void foundersOfAnIdleClusterServeStaleReadsAfterARestartWithoutAQuorum() {
    found(3);
    nodes.forEach(KvNode::start);
    leader();
    pass(100);
    nodes.forEach(KvNode::kill);

    for (KvNode node : nodes) {
      node.start();
      assertThat(await(read(node, STALE)).get()).isPositive();
      node.kill();
    }
  }

  private void assertServesNothing(KvNode node) {
    RebuildMonitor monitor = node.monitorRebuild(true);
    pass(100);
    refusalOf(read(node, STALE), Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED);
    Answer<Outcome<HashAnswer>> hash = new Answer<>();
    node.requests().stateHash(new HashRequest(0, deadline()), hash);
    refusalOf(hash, Refusal.Reason.NOT_READY, Refusal.Fate.NOT_APPLIED);
    assertThat(node.machine.keyCount()).isPositive().isLessThan(node(1).machine.keyCount());
    assertThat(node.status().isReady()).isFalse();
    assertThat(monitor.phase()).isEqualTo(RebuildMonitor.Phase.IN_PROGRESS);
  }

  /** Afterwards the node still hears the leader, but receives no more entries. */
  private KvNode wipeAndCatchUpHalfway(Past past) {
    form(3);
    KvNode node = past == Past.FOUNDER ? node(3) : joinAsReplica(4);
    Arrays.stream(ValueCluster.keys(60)).forEach(key -> write(node(1), ValueCluster.put(key)));
    if (past == Past.PROMOTED_REPLICA) {
      change(node(1), new Promote(node.id, true));
      awaitRole(node, MemberRole.VOTER);
    }
    node.kill();
    node.disk = new MemoryDisk();
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core
                && core.envelope().to().equals(node.id)
                && core.envelope().message() instanceof RaftMessage.AppendEntries append
                && !append.entries().isEmpty()
                && append.prev().index() > 20;
    node.start();
    until(() -> node.machine.keyCount() > 0);
    pass(100);
    return node;
  }
}

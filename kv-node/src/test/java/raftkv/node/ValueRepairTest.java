package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.boot.Platform.Job;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.FormatLevel;
import raftkv.ports.PeerMessage;
import raftkv.ports.Written;
import raftkv.state.model.Compare;
import raftkv.state.model.Delete;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.values.ValueHandle;
import raftkv.values.ValueLocation;

class ValueRepairTest extends ValueCluster {
  @AfterEach
  void noNodeIsFenced() {
    assertThat(nodes).allMatch(node -> node.storedFence() == null);
  }

  @Test
  void nodesWithDifferentDamageHealEachOther() {
    start("a", "b");
    third.kill();
    ValueHandle a = leader.corrupt("a");
    ValueHandle b = second.corrupt("b");

    assertThat(leader.read(a)).isNull();
    assertThat(second.read(b)).isNull();
    until(() -> leader.stores(a) && second.stores(b));

    assertThat(leader.read(a)).isEqualTo(valueOf("a"));
    assertThat(second.read(b)).isEqualTo(valueOf("b"));
    assertThat(count(PeerMessage.SnapshotWanted.class)).isZero();
  }

  @Test
  void oneFailedReadRepairsTheWholeFileIncludingHistory() {
    start("first", "a", "b");
    ValueHandle old = second.corrupt("a");
    assertThat(second.fileOf(old)).isEqualTo(second.fileOf(second.handle("b")));
    write(new Put(null, key("a"), KvValue.text("new")));
    awaitAgreement();

    second.read(second.corrupt("b"));
    pass(500);

    assertThat(second.read(old)).isEqualTo(valueOf("a"));
  }

  @Test
  void silentPeerIsSkipped() {
    start("a");
    network.loses =
        (from, message) -> from.equals(leader.id) && message instanceof PeerMessage.ValueResponse;
    ValueHandle a = second.corrupt("a");

    until(() -> second.stores(a));

    assertThat(count(PeerMessage.ValueRequest.class)).isEqualTo(2);
  }

  @Test
  void wrongBytesFromOnePeerAreRejected() {
    start("a");
    leader.handle("a").repair(valueOf("other"));
    ValueHandle a = second.corrupt("a");

    until(() -> second.read(a) != null);

    assertThat(second.read(a)).isEqualTo(valueOf("a"));
  }

  @Test
  void scrubFindsDamageThatNobodyReads() {
    start(keys(40));
    ValueHandle cold = third.corrupt("k9");

    pass(65_000);

    assertThat(third.read(cold)).isEqualTo(valueOf("k9"));
    assertThat(third.status().values())
        .usingRecursiveComparison()
        .ignoringFields("reservedBytes")
        .isEqualTo(new NodeStatus.ValueStatus(VALUE_BYTES, 0, 1, 40 * VALUE_BYTES, 1, 0));
  }

  @Test
  void nothingIsScannedWithoutLargeValues() {
    start();
    write(new Put(null, key("a"), KvValue.text("small")));

    pass(20_000);

    assertThat(nodes).allMatch(node -> node.loads == 0);
  }

  @Test
  void missingFilesAreRepairedInBoundedMemoryWhileApplyContinues() throws IOException {
    String[] keys = keys(100);
    start(keys);
    List<ValueHandle> handles = Arrays.stream(keys, 0, 90).map(third::handle).toList();
    for (String file : handles.stream().map(third::fileOf).distinct().toList()) {
      third.disk.delete(file);
    }
    third.snapshotNanos = 5_000 * MILLI;
    handles.forEach(third::read);

    write(compareAndDelete("k89"));
    pass(4_000);

    assertThat(third.machine.get(key("k89"))).isNull();
    assertThat(handles.stream().filter(handle -> handle.cached() != null).count())
        .isEqualTo(PeerMessage.ValueRequest.BATCH_BYTES / VALUE_BYTES + 1);
    third.snapshotNanos = MILLI;
    pass(15_000);
    assertThat(handles).allMatch(third::stores);
  }

  @Test
  void backupSucceedsAfterTheDamageThatItFoundIsRepaired() {
    start("a");
    second.checkpoint();
    second.corrupt("a");

    assertThat(second.backupFailure().map(Refusal::reason)).contains(Refusal.Reason.VALUE_DAMAGED);
    pass(500);

    assertThat(second.backsUp()).isTrue();
  }

  @Test
  void checkpointWithDamageThatTheStateHasDroppedIsReplaced() {
    start("a");
    leader.checkpoint();
    ValueHandle old = leader.corrupt("a");
    write(put("a"));
    compact();

    leader.read(old);
    pass(500);

    assertThat(leader.status().snapshots().lastIndex()).isEqualTo(leader.machine.appliedIndex());
    assertThat(count(PeerMessage.ValueRequest.class)).isZero();
  }

  @Test
  void snapshotUnblocksFollowerWhosePeersHaveCompactedTheValue() {
    retainNoLog();
    start("a", "b");
    third.corrupt("a");
    network.loses = (from, message) -> message instanceof PeerMessage.ValueRequest;
    write(compareAndDelete("a"));
    compact();
    pass(200);
    leader.checkpoint();
    second.checkpoint();
    pass(200);
    network.loses = (from, message) -> false;

    awaitAgreement();
    write(compareAndDelete("b"));
    awaitAgreement();

    assertThat(count(PeerMessage.SnapshotWanted.class)).isPositive();
    assertThat(third.machine.keyCount()).isEqualTo(1);
  }

  @Test
  void followerGetsAValueThatOnlyTheLeadersCheckpointStillHas() {
    retainNoLog();
    start("a", "b", "c", "d", "e", "f", "g");
    leader.checkpoint();
    second.checkpoint();
    until(() -> leader.probe.compactedIndex >= leader.machine.get(key("a")).modIndex());

    assertRecoversFromAValueThatTheLeaderHasDropped();
  }

  @Test
  void followerGetsAValueThatOnlyTheLeadersLogStillHas() {
    start();
    Compare never = Compare.value(KeyRange.only(key("a")), Compare.Relation.EQUAL, key("other"));
    write(new Txn(null, new TxnBranches(List.of(never), store("other"), store("a"))));
    pass(200);

    assertRecoversFromAValueThatTheLeaderHasDropped();
  }

  @Test
  void followerGetsAValueWhoseKeyWasTouchedAfterTheLeadersCheckpoint() {
    start("a");
    leader.checkpoint();
    TxnStep touch =
        new TxnStep.Store(key("a"), KvValue.text(""), true, TxnStep.LeaseChange.KEEP, 0, false);
    write(new Txn(null, new TxnBranches(List.of(), List.of(touch), List.of())));
    compact();
    pass(200);

    assertRecoversFromAValueThatTheLeaderHasDropped();
  }

  private static List<TxnStep> store(String valueName) {
    KvValue value = KvValue.bytes(valueOf(valueName));
    return List.of(new TxnStep.Store(key("a"), value, false, TxnStep.LeaseChange.NONE, 0, false));
  }

  /** With one member down, the leader cannot confirm a snapshot that would unblock the other. */
  private void assertRecoversFromAValueThatTheLeaderHasDropped() {
    third.kill();
    second.corrupt("a");
    second.hang(Job.LOAD);
    write(compareAndDelete("a"));
    compact();
    second.unhang(Job.LOAD);

    until(() -> second.machine.hash().equals(leader.machine.hash()));

    assertThat(second.probe.arrived).isZero();
    assertThat(leader.backsUp()).isTrue();
    until(() -> second.probe.snapshotIndex() == second.machine.appliedIndex());
    second.restart();
    write(put("a"));
    until(() -> second.machine.hash().equals(leader.machine.hash()));
    assertThat(second.backsUp()).isTrue();
  }

  @Test
  void commandWaitsUntilOneCopyIsReadableAgain() {
    retainNoLog();
    start("a");
    nodes.forEach(KvNode::checkpoint);
    Answer<Outcome<Written>> answer = propose(compareAndDelete("a"));
    nodes.forEach(node -> node.corrupt("a"));

    pass(5_000);
    assertThat(answer.isThere()).isFalse();
    assertThat(leader.status().condition().text()).isEqualTo("waiting for a value");
    third.corrupt("a"); // Flips the bit back.

    until(() -> nodes.stream().allMatch(node -> node.machine.keyCount() == 0));
  }

  @Test
  void migrationResumesAfterCrashBeforeItsCheckpoint() {
    nodes.forEach(node -> node.newestLevel = 2);
    start("a");
    second.checkpoint();
    second.snapshotNanos = 60_000 * MILLI;
    nodes.forEach(KvNode::kill);
    nodes.forEach(node -> node.newestLevel = FormatLevel.NEWEST.number());
    nodes.forEach(KvNode::start);
    until(() -> nodes.stream().allMatch(KvNode::isAtNewestLevel));
    until(() -> leader.stores(leader.handle("a")));
    assertThat(second.handle("a").location()).isEqualTo(ValueLocation.NONE);

    second.snapshotNanos = MILLI;
    second.restart();

    until(() -> second.stores(second.handle("a")));
  }

  @Test
  void valueThatCheckpointHoldsInlineLeavesTheHeapAfterRestart() {
    start("a");
    ValueHandle a = second.handle("a");
    second.disk.guard(call -> {
      if (call.contains("snap")) {
        a.repair(valueOf("a"));
      }
    });
    second.checkpoint();

    second.restart();

    assertThat(second.handle("a").location()).isEqualTo(ValueLocation.NONE);
    until(() -> second.stores(second.handle("a")));
  }

  @Test
  void valueWithoutIntactCopyIsTheOnlyLoss() {
    start("a", "b");
    long revision = leader.machine.appliedIndex();
    nodes.forEach(node -> node.read(node.corrupt("a")));
    assertRefused(compareAndDelete("a"), Refusal.Reason.OVERLOADED);
    pass(30_000);
    sent.clear();
    pass(30_000);

    assertThat(count(PeerMessage.ValueRequest.class))
        .as("one retry per node and peer")
        .isEqualTo(6);
    assertThat(leader.status().condition().text()).isEqualTo("values are damaged");
    assertThat(leader.status().isReady()).isTrue();
    assertRefused(new Delete(null, key("a"), Delete.ANY), Refusal.Reason.VALUE_DAMAGED);
    assertRefused(readAll(0), Refusal.Reason.VALUE_DAMAGED);
    write(compareAndDelete("b"));

    write(put("a"));
    write(readAll(0));
    assertRefused(readAll(revision), Refusal.Reason.VALUE_DAMAGED);
    compact();
    pass(31_000);
    assertThat(nodes).allMatch(node -> node.status().condition().isHealthy() && node.backsUp());
  }

  @Test
  void scrubReplacesStateWhoseEntryDoesNotMatchItsHash() {
    start("a");
    Objects.requireNonNull(third.machine.get(key("a"))).keyArray()[0] = 'b';

    pass(50_000);
    until(() -> third.storedFence() != null);
    until(() -> third.storedFence() == null);

    assertThat(third.read(third.handle("a"))).isEqualTo(valueOf("a"));
  }

  /** The entry that wrote a value is another copy of it. */
  private void retainNoLog() {
    nodes.forEach(
        node -> node.tuning = config -> config.withLog(config.log().withRetainedBytes(0)));
  }

  private static Txn readAll(long revision) {
    TxnStep read = new TxnStep.Read(RangeQuery.all(KeyRange.ALL), revision);
    return new Txn(null, new TxnBranches(List.of(), List.of(read), List.of()));
  }

  private void assertRefused(KvCommand command, Refusal.Reason reason) {
    assertThat(await(leader.submit(command)).refusal())
        .extracting(Refusal::reason, Refusal::fate)
        .containsExactly(reason, Refusal.Fate.NOT_APPLIED);
  }
}

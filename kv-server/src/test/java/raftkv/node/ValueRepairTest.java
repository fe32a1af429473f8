package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.node.VirtualTime.MILLI;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.Outcome;
import raftkv.ports.PeerMessage;
import raftkv.ports.ValueHandle;
import raftkv.ports.ValueLocation;
import raftkv.ports.Written;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

class ValueRepairTest extends ValueCluster {
  @AfterEach
  void noNodeIsFenced() {
    assertThat(nodes).allMatch(node -> node.fence.raised() == null);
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

    pass(10_000);

    assertThat(third.read(cold)).isEqualTo(valueOf("k9"));
    assertThat(third.status().values())
        .isEqualTo(new NodeStatus.ValueStatus(VALUE_BYTES, 0, 1, 40 * VALUE_BYTES, 1));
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

    assertThat(second.backsUp()).isFalse();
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
    start("a", "b");
    third.corrupt("a");
    network.loses = (from, message) -> message instanceof PeerMessage.ValueRequest;
    write(compareAndDelete("a"));
    compact();
    pass(200);
    network.loses = (from, message) -> false;

    awaitAgreement();
    write(compareAndDelete("b"));
    awaitAgreement();

    assertThat(count(PeerMessage.SnapshotWanted.class)).isPositive();
    assertThat(third.machine.keyCount()).isEqualTo(1);
  }

  @Test
  void commandWaitsUntilOneCopyIsReadableAgain() {
    start("a");
    nodes.forEach(node -> node.corrupt("a"));

    Answer<Outcome<Written>> answer = leader.submit(compareAndDelete("a"));
    pass(5_000);
    assertThat(answer.isThere()).isFalse();
    assertThat(leader.status().condition()).isEqualTo("waiting for a value");
    third.corrupt("a"); // Flips the bit back.

    until(() -> nodes.stream().allMatch(node -> node.machine.keyCount() == 0));
  }

  @Test
  void migrationResumesAfterCrashBeforeItsCheckpoint() {
    third.newestLevel = 2;
    start("a");
    second.checkpoint();
    second.snapshotNanos = 60_000 * MILLI;
    third.newestLevel = 3;
    third.restart();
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
    second.disk.guard(
        call -> {
          if (call.contains("snap")) {
            a.repair(valueOf("a"));
          }
        });
    second.checkpoint();

    second.restart();

    assertThat(second.handle("a").location()).isEqualTo(ValueLocation.NONE);
    until(() -> second.stores(second.handle("a")));
  }
}

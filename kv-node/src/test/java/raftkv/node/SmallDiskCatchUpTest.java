package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Node 3 has a disk of 1 MiB, and lacks more log or history than that. */
final class SmallDiskCatchUpTest extends ValueCluster {
  private static final int DISK_BYTES = 1 << 20;

  /** Their values take 1.6 MB. */
  private static final int WRITES = 80;

  private long retainedLogBytes = 32 << 20;

  @Override
  NodeConfig configOf(NodeId self) {
    return super.configOf(self).withLog(LogPolicy.DEFAULT.withRetainedBytes(retainedLogBytes));
  }

  /** Writes until the leader has applied that index, up to a hundred entries at a time. */
  private void writeSmallValuesUntil(long index) {
    while (leader.machine.appliedIndex() < index) {
      long next = Math.min(index, leader.machine.appliedIndex() + 100);
      for (long i = leader.machine.appliedIndex(); i < next; i++) {
        leader.submit(new Put(null, key("small"), KvValue.text("")));
      }
      until(() -> leader.machine.appliedIndex() >= next);
    }
  }

  private void refuseNewSegments() {
    third.disk.guard(call -> {
      if (call.startsWith("create segment-")) {
        throw new IOException("No space left on device");
      }
    });
  }

  private void fillThirdUntilItAppliesFromMemory() {
    refuseNewSegments();
    while (third.status().raft().durableIndex() >= third.machine.appliedIndex()) {
      write(put("hot"));
      pass(100);
    }
  }

  private void overwrite(boolean compacts) {
    for (int i = 0; i < WRITES; i++) {
      write(put("hot"));
      if (compacts) {
        compact();
      }
    }
  }

  /** Makes a long history of one value, which the leader stores only once. */
  private void touch(String name) {
    TxnStep keep =
        new TxnStep.Store(key(name), KvValue.text(""), true, TxnStep.LeaseChange.KEEP, 0, false);
    for (int i = 0; i < WRITES; i++) {
      write(new Txn(null, new TxnBranches(List.of(), List.of(keep), List.of())));
    }
  }

  private void stopThird() {
    third.disk.capacity(DISK_BYTES);
    third.kill();
  }

  /** Node 3 loses its data, and the others drop the log that it would need. */
  private void wipeThird() {
    third.kill();
    third.wipe();
    third.disk.capacity(DISK_BYTES);
    dropLogs();
  }

  private void dropLogs() {
    leader.checkpoint();
    second.checkpoint();
    pass(200);
  }

  private void assertRecovers() {
    for (int run = 0; run < 2; run++) {
      write(put("hot"));
      awaitAgreement();
      until(() -> third.status().condition().isHealthy());
      third.checkpoint();
      assertThat(third.read(third.handle("hot"))).isEqualTo(valueOf("hot"));
      third.restart();
    }
  }

  private long oldestRevision() {
    return leader.machine.limitBook().oldestRevision();
  }

  @Test
  void aSnapshotThatDoesNotFitIsReplacedByOneWithLessHistory() {
    retainedLogBytes = 0;
    start("hot");
    touch("hot");
    wipeThird();

    third.start();
    awaitAgreement();

    assertThat(network.snapshotBytes).isBetween(10L * VALUE_BYTES, (long) DISK_BYTES);
    assertRecovers();
  }

  @Test
  void aSnapshotThatDoesNotFitIsReplacedAfterDeletes() {
    retainedLogBytes = 0;
    start(keys(WRITES));
    wipeThird();
    third.start();
    pass(10_000);
    leader.restart();
    until(() -> second.status().raft().leader() != null);
    pass(3_000);

    TxnStep all = new TxnStep.Remove(KeyRange.prefix(key("k")), false);
    write(new Txn(null, new TxnBranches(List.of(), List.of(all), List.of())));
    write(put("hot"));

    assertRecovers();
  }

  @Test
  void aSnapshotThatCannotFitIsNotStreamedAndCostsNoHistory() {
    retainedLogBytes = 0;
    start(keys(WRITES));
    touch("k0");
    wipeThird();
    long oldest = oldestRevision();

    third.start();
    pass(10_000);
    third.restart();
    pass(10_000);

    assertThat(network.snapshotBytes).isZero();
    assertThat(oldestRevision()).isEqualTo(oldest);
    assertThat(leader.probe.taken).isEqualTo(1);
    assertThat(third.status().condition().text())
        .startsWith("recovering: no disk space for a snapshot, ");

    third.disk.capacity(8 * DISK_BYTES);
    assertRecovers();
  }

  @Test
  void aFollowerWhoseOldHistoryLeavesNoRoomRefusesAtOnceAndRecoversWhenStartedEmpty() {
    retainedLogBytes = 0;
    start("hot");
    overwrite(false);
    third.checkpoint();
    pass(200);
    long capacity = third.disk.usedBytes() + DISK_BYTES / 2;
    third.disk.capacity(capacity);
    third.kill();
    Arrays.stream(keys(WRITES / 2)).forEach(name -> write(put(name)));
    compact();
    dropLogs();

    third.start();
    pass(10_000);

    assertThat(network.snapshotBytes).isZero();
    assertThat(third.status().condition().isHealthy()).isFalse();

    third.kill();
    third.wipe();
    third.disk.capacity(capacity);
    third.start();
    assertRecovers();
  }

  @Test
  void aTransferThatRunsOutOfSpaceEndsAtOnceAndIsRepeatedLessAndLessOften() {
    retainedLogBytes = 0;
    start(keys(WRITES));
    wipeThird();
    third.disk.capacity(8 * DISK_BYTES);
    int[] transfers = {0};
    third.start();
    third.disk.guard(call -> {
      if (call.startsWith("create values-")) {
        transfers[0]++;
        throw new IOException("No space left on device");
      }
    });

    pass(30_000);

    assertThat(transfers[0]).isBetween(2, 5);
    assertThat(network.snapshotBytes).isLessThan((long) WRITES * VALUE_BYTES);

    third.restart();
    pass(3_000);
    assertThat(third.probe.arrived).isEqualTo(1);
    assertRecovers();
  }

  /**
   * Buffered data is written after the last piece, and files take a little more than the stream.
   */
  @Test
  void aTransferThatRunsOutOfSpaceAtItsEndIsReplacedByASmallerOne() {
    retainedLogBytes = 0;
    start("hot");
    touch("hot");
    wipeThird();
    third.disk.capacity(8 * DISK_BYTES);
    long tooLarge = leader.probe.snapshots.newest().sizeBytes();
    third.start();
    third.disk.guard(call -> {
      boolean hasAllPieces = network.snapshotBytes > 0 && network.snapshotBytes % tooLarge == 0;
      if (hasAllPieces && call.startsWith("write ") && call.contains(".received")) {
        throw new IOException("No space left on device");
      }
    });

    awaitAgreement();

    assertThat(network.snapshotBytes).isBetween(tooLarge + 1, 2 * tooLarge - 1);
  }

  @Tag("long")
  @Test
  void aFollowerThatStaysFullRequestsSnapshotsLessAndLessOften() {
    start("hot");
    refuseNewSegments();

    for (int i = 0; i < 24; i++) {
      write(put("hot"));
      pass(5_000);
    }

    assertThat(third.probe.arrived).isBetween(2, 12);

    third.disk.guard(call -> {});
    assertRecovers();
  }

  @Test
  void aFullFollowerDoesNotOvertakeTheSnapshotThatItRequests() {
    start("hot");
    fillThirdUntilItAppliesFromMemory();
    third.forceNanos = 300 * VirtualTime.MILLI;

    long applied = 0;
    for (int i = 0; i < 40 && third.probe.arrived == 0; i++) {
      applied = third.machine.appliedIndex();
      write(new Put(null, key("small"), KvValue.text("")));
      pass(300);
    }

    assertThat(third.probe.arrived).isEqualTo(1);
    assertThat(third.probe.snapshotIndex()).isGreaterThanOrEqualTo(applied);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void newSpaceEndsTheWaitForASnapshot(boolean restarts) {
    start("hot");
    network.loses = (from, message) -> message instanceof PeerMessage.SnapshotWanted;
    fillThirdUntilItAppliesFromMemory();
    pass(6_000);
    write(put("hot"));
    pass(1_000);
    assertThat(third.machine.appliedIndex()).isLessThan(leader.machine.appliedIndex());
    if (restarts) {
      third.restart();
      pass(6_000);
    }

    third.disk.guard(call -> {});

    assertRecovers();
    assertThat(third.probe.arrived).isZero();
  }

  @Tag("long")
  @Test
  void aLogRepairRefusesASnapshotThatDoesNotFitAndGetsASmallerOne() {
    retainedLogBytes = 0;
    start("hot");
    long lost = leader.machine.appliedIndex();
    write(put("cold"));
    pass(200);
    stopThird();
    third.corruptEntry(lost);
    touch("hot");
    dropLogs();

    third.start();
    assertThat(third.isRepairingLog()).isTrue();
    awaitAgreement();

    assertThat(network.snapshotBytes).isLessThan(DISK_BYTES);
    assertRecovers();
  }

  @Test
  void aLogRepairReleasesTheOldStateBeforeItLoadsTheSnapshotThatItGot() {
    retainedLogBytes = 0;
    start("hot");
    third.checkpoint();
    write(put("lost"));
    long lost = leader.machine.appliedIndex();
    write(put("cold"));
    pass(200);
    third.kill();
    third.corruptEntry(lost);
    dropLogs();
    List<KvStateMachine> machines = new ArrayList<>();
    third.onNewMachine = machines::add;

    third.start();
    assertThat(machines.get(0).keyCount()).isOne();
    awaitAgreement();

    assertThat(machines).filteredOn(machine -> machine.keyCount() > 0).containsOnly(third.machine);
  }

  @Test
  void aFollowerFarBehindConfirmsItsOwnCheckpoint() {
    start("hot");
    long interval = configOf(third.id).snapshots().interval();
    writeSmallValuesUntil(interval);
    awaitAgreement();
    network.loses =
        (from, message) ->
            message instanceof PeerMessage.Core core && core.envelope().to().equals(third.id);
    writeSmallValuesUntil(interval + 4_500);
    for (int newerHashes = 0; newerHashes < 20; newerHashes++) {
      write(put("hot"));
      pass(configOf(third.id).digestNanos() / VirtualTime.MILLI);
    }

    third.checkpoint();

    third.restart();
    assertThat(third.probe.snapshotIndex()).isEqualTo(interval);
  }

  @Test
  void aFollowerThatAppliedMoreThanItsLogCanStoreGetsASnapshot() {
    start("hot");
    stopThird();
    overwrite(true);
    third.forceNanos = 50 * VirtualTime.MILLI;

    third.start();

    assertRecovers();
    assertThat(third.probe.arrived).isEqualTo(1);
  }

  @Tag("long")
  @Test
  void aFollowerWhosePeersHaveForgottenItsHashesGetsASnapshot() {
    start("hot");
    stopThird();
    for (int i = 0; i < 4; i++) {
      overwrite(true);
    }
    leader.checkpoint();
    second.checkpoint();
    leader.restart();
    second.restart();
    pass(3_000);

    third.start();

    assertRecovers();
    assertThat(third.probe.arrived).isEqualTo(1);
  }

  @Test
  void aFollowerWhoseHistoryFillsItsDiskGetsASnapshot() {
    start("hot");
    stopThird();
    for (int i = 0; i < 4; i++) {
      overwrite(false);
    }

    third.start();
    until(() -> third.status().isOutOfSpace());
    third.restart();

    assertRecovers();
    assertThat(third.probe.arrived).isEqualTo(1);
  }
}

package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Refusal;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** Deletes free a full disk. */
@Tag("long")
final class FullDiskTest extends SmallDisks {
  @Test
  void anEmptyStoreNeedsLittleOfALargeVolumeAndSaysHowMuch() {
    start(512);
    node.disk.freeSpace(40L * FILE);
    cluster.pass(3_000);
    assertThat(write(put(0, SMALL))).isNull();

    node.disk.freeSpace(3L * FILE);
    cluster.pass(3_000);
    assertThat(write(put(1, SMALL)).sentence())
        .startsWith("the disks are full: node 1 has 0.2 MB free and needs 0.4 MB;");
  }

  @Test
  void anEmptiedStoreOfSmallValuesAcceptsWritesForGood() {
    start(16);
    fill(SMALL);

    delete(i -> true);

    assertRecovers();
  }

  @ParameterizedTest
  @ValueSource(ints = {SMALL, LARGE})
  void restartsDoNotUseUpTheReserve(int valueBytes) {
    start(16);
    cluster.pass(100); // Without this, the last puts get their checkpoint only after a restart.
    fill(valueBytes);
    long used = node.disk.usedBytes();

    for (int i = 0; i < 3; i++) {
      node.restart();
      cluster.pass(2_000);
    }

    assertThat(node.disk.usedBytes()).isLessThanOrEqualTo(used);
    delete(i -> true);
    assertRecovers();
  }

  @Test
  void singleDeletesMayTakeMoreThanTheSpareSegments() {
    start(16);
    fill(WHOLE_SEGMENT);
    takePartOfTheReserve();

    // With the marker after it, each takes two pages of the WAL.
    for (int i = 0; i < 50; i++) {
      writeEventually(new Delete(null, key(keys + i), Delete.ANY));
      cluster.pass(30);
    }

    delete(i -> true);
    assertRecovers();
  }

  @Test
  void silentLeasesDoNotUseUpTheLog() {
    start(16);
    writeEventually(new GrantLease(null, 7, 3_600_000));
    fill(WHOLE_SEGMENT);
    takePartOfTheReserve();
    long index = node.machine.appliedIndex();

    cluster.pass(80_000);

    assertThat(node.machine.appliedIndex()).as("ticks").isGreaterThan(index + 30);
    delete(i -> true);
    assertRecovers();
  }

  /**
   * Earlier releases left space for a checkpoint and a value file, and never gave it to the WAL.
   */
  @Test
  void aNodeThatStartsWithoutSpareSegmentsAcceptsDeletes() {
    start(16);
    fill(LARGE);
    node.disk.freeSpace(0);
    while (write(new Delete(null, key(keys), Delete.ANY)) == null) {
      cluster.pass(30);
    }
    node.kill();
    node.disk.capacity(node.disk.usedBytes() + node.machine.heapBytes() + FILE);
    node.rejectSnapshots();

    node.start();
    delete(i -> true);

    node.acceptSnapshots();
    assertRecovers();
  }

  /** The deletes take more log than the spare segments hold, and enlarge the checkpoint. */
  @ParameterizedTest
  @ValueSource(ints = {16, 64})
  void batchesOfLongKeysFreeTheDisk(int disk) {
    start(disk);
    IntFunction<Bytes> longKey = i -> ValueCluster.key(i + "k".repeat(1_000));
    while (write(new Put(null, longKey.apply(keys), KvValue.text(""))) == null) {
      keys++;
    }

    for (int i = 0; i < keys; i++) {
      TxnStep remove = new TxnStep.Remove(KeyRange.only(longKey.apply(i)), false);
      writeEventually(new Txn(null, new TxnBranches(List.of(), List.of(remove), List.of())));
    }

    assertRecovers();
  }

  @Test
  void threeNodesWithUnevenDisksRecover() {
    start(16, 20, 64);
    fill(LARGE);

    delete(i -> true);

    assertRecovers();
  }

  @Test
  void aMemberThatIsDownDoesNotCountAsHavingSpace() {
    start(64, 16, 64);
    cluster.await(cluster.awaitLeader().transfer(node.id));
    cluster.node(3).kill();
    fill(LARGE);

    delete(i -> true);

    assertRecovers();
  }

  @Test
  void aTrimThatDropsNothingIsNotRepeated() {
    start(16);
    // The newest revision is above two segments, and below the size from which it can be dropped.
    node.historyFloorBytes = 100 * FILE;
    node.restart();
    fill(LARGE);

    deleteAllAtOnce();
    cluster.pass(1_000);
    long index = node.machine.appliedIndex();
    cluster.pass(1_000);

    assertThat(node.machine.appliedIndex()).isEqualTo(index);
  }

  @Test
  void deletesThatAreSpreadOverAllFilesFreeAFullDisk() {
    start(100);
    // Eighteen of these fill a segment.
    fill(3_500);
    int before = keys;

    delete(i -> i % 18 == 0);

    cluster.pass(20_000);
    fill(3_500);
    assertThat(keys - before).as("new keys").isGreaterThan(before / 18 * 2 / 3);
  }

  @Test
  void theOlderCheckpointIsNotKeptInTheReserve() {
    start(1_000);
    for (; keys < 1_000; keys++) {
      writeEventually(put(keys, SMALL));
    }
    node.checkpoint();
    cluster.pass(2_000);
    leaveUnreserved(2 * FILE);
    cluster.pass(3_000);
    assertThat(node.files(".snap")).hasSize(1);
    leaveUnreserved(5 * FILE);
    cluster.pass(2_000);

    writeEventually(put(0, SMALL));
    node.checkpoint();
    cluster.pass(10);

    assertThat(write(put(0, SMALL))).isNull();
  }

  @Test
  void aDiskFullOfLiveDataIsLeftAlone() {
    start(24);
    fill(LARGE);
    cluster.pass(10_000);
    int checkpoints = node.probe.taken;
    long copied = copiedBytes();

    cluster.pass(120_000);

    assertThat(write(put(0, LARGE)).reason()).isEqualTo(Refusal.Reason.DISK_FULL);
    assertThat(node.probe.taken - checkpoints).isLessThanOrEqualTo(2);
    assertThat(copiedBytes()).isEqualTo(copied).isLessThan((long) keys * LARGE);
  }

  @Test
  void coldValuesBesideAHotKeyDoNotLeaveAFileEach() {
    start(1_000);
    for (int cold = 1; cold <= 20; cold++) {
      writeEventually(put(cold, LARGE));
      for (int i = 0; i < 4; i++) {
        writeEventually(put(0, FILE - 4_096));
      }
      writeEventually(new Compact(null, node.machine.revision()));
      node.checkpoint();
      cluster.pass(200);
    }
    node.checkpoint();

    assertThat(node.files("")).filteredOn(name -> name.startsWith("values-")).hasSizeLessThan(14);
  }

  @Test
  void checkpointsShrinkWithTheStateOnALargeDisk() {
    start(1_000);
    for (; keys < 1_500; keys++) {
      writeEventually(put(keys, SMALL));
    }
    node.checkpoint();

    delete(i -> true);
    writeEventually(put(0, SMALL));
    writeEventually(new Compact(null, node.machine.revision()));
    cluster.pass(5_000);

    assertThat(node.files(".snap"))
        .isNotEmpty()
        .allMatch(name -> node.disk.contents(name).length < FILE);
  }
}

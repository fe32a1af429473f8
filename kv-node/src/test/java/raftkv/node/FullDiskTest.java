package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.errors.Refusal;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.Delete;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;
import raftkv.state.store.History;
import raftkv.state.watch.Batch;
import raftkv.state.watch.Quota;
import raftkv.state.watch.Selection;
import raftkv.state.watch.Watch;
import raftkv.state.watch.Watches;

/** Deletes free a full disk. Sizes are 1/256 of the defaults, so 16 files are 256 MiB. */
final class FullDiskTest {
  private static final int FILE = 64 << 10;
  private static final int SMALL = 400;
  private static final int LARGE = 1_500;

  private FixedCluster cluster;
  private KvNode node;
  private int keys;

  /** Starts one node for each disk size, in files. */
  private void start(int... disks) {
    cluster = new FixedCluster(disks.length, 5);
    cluster.network.pieceBytes = FILE;
    cluster.retainedLogBytes = 2 * FILE;
    cluster.tuning = config -> config.withSnapshots(scaled(config.snapshots()));
    for (int i = 0; i < disks.length; i++) {
      cluster.node(i + 1).newestLevel = 3;
      cluster.node(i + 1).historyFloorBytes = 2 * FILE;
      cluster.node(i + 1).disk.capacity((long) disks[i] * FILE);
    }
    node = cluster.node(1);
    cluster.startAll();
    cluster.await("level 3", () -> cluster.awaitLeader().machine.level() == 3);
  }

  private static SnapshotPolicy scaled(SnapshotPolicy policy) {
    return new SnapshotPolicy(
        policy.minLogBytes(),
        policy.maxLogBytes(),
        policy.overloadLogBytes(),
        32 * FILE,
        policy.heapBytes(),
        16,
        policy.confirmNanos(),
        policy.retryNanos(),
        new SnapshotPolicy.Checkpoints(8 * FILE, 2));
  }

  @AfterEach
  void noNodeHasFailed() {
    assertThat(cluster.failures).isEmpty();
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
    fill(LARGE);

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
    fill(LARGE);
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

  @Test
  void historyYieldsIfNothingElseKeepsACheckpointFromFitting() {
    start(32);
    for (int i = 0; i < 600; i++) {
      writeEventually(put(0, SMALL));
    }

    node.disk.capacity(node.disk.usedBytes() + FILE / 2);
    cluster.pass(2_000);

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
  void anIdleWatchDoesNotKeepDeletedValues() {
    start(16);
    Watch idle = watch(KeyRange.only(key(-1)));
    fill(LARGE);

    deleteAllAtOnce();
    cluster.pass(5_000);

    assertThat(node.status().values().fileBytes()).isLessThan(FILE);
    assertThat(idle.isCompacted()).isFalse();
    assertRecovers();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSlowWatchKeepsDeletedValuesUntilItReadsThemOrCloses(boolean reads) {
    start(16);
    fill(LARGE);
    Watch slow = watch(KeyRange.ALL);
    deleteAllAtOnce();
    cluster.pass(5_000);
    assertThat(node.machine.storedValueBytes()).isEqualTo((long) keys * LARGE);

    if (reads) {
      Batch events = slow.peek(Long.MAX_VALUE, new Quota(Long.MAX_VALUE));
      assertThat(events.changes()).hasSize(keys).allMatch(this::isReadable);
      slow.advance(events);
    } else {
      slow.close();
    }
    cluster.pass(4_000);

    assertThat(node.status().values().fileBytes()).isLessThan(FILE);
  }

  @Test
  void aWatchThatNeverReadsIsCanceledOnAFullDisk() {
    start(16);
    fill(20_000);
    Watch stuck = watch(KeyRange.ALL);

    deleteAllAtOnce();

    writeEventually(put(0, SMALL));
    assertThat(stuck.isCompacted()).isTrue();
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
  void aDiskFullOfLiveDataIsLeftAlone() {
    start(24);
    fill(LARGE);
    cluster.pass(10_000);
    int checkpoints = node.probe.taken;
    long copied = copiedBytes();

    cluster.pass(120_000);

    assertThat(write(put(0, LARGE))).isEqualTo(Refusal.diskFull());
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

  /** Writes new keys until checkpoints free no more space for them. */
  private void fill(int valueBytes) {
    while (add(valueBytes)) {
      while (add(valueBytes)) {
        // until the disk is full
      }
      cluster.pass(13_000);
    }
  }

  private boolean add(int valueBytes) {
    Refusal refusal = write(put(keys, valueBytes));
    assertThat(refusal).isIn(null, Refusal.diskFull());
    keys += refusal == null ? 1 : 0;
    return refusal == null;
  }

  private void delete(IntPredicate chosen) {
    List<TxnStep> steps =
        IntStream.range(0, keys)
            .filter(chosen)
            .<TxnStep>mapToObj(i -> new TxnStep.Remove(KeyRange.only(key(i)), false))
            .toList();
    for (int i = 0; i < steps.size(); i += 50) {
      List<TxnStep> batch = steps.subList(i, Math.min(steps.size(), i + 50));
      writeEventually(new Txn(null, new TxnBranches(List.of(), batch, List.of())));
    }
  }

  private void deleteAllAtOnce() {
    List<TxnStep> all = List.of(new TxnStep.Remove(KeyRange.ALL, false));
    writeEventually(new Txn(null, new TxnBranches(List.of(), all, List.of())));
  }

  /** Opens a watch that is matched after each change, as the service does it. */
  private Watch watch(KeyRange range) {
    Watches watches = new Watches(node.machine);
    node.requests()
        .onChange(
            () -> {
              watches.match(Long.MAX_VALUE);
              return false;
            });
    return watches.open(Selection.of(range), node.machine.appliedIndex() + 1, () -> {});
  }

  private boolean isReadable(History.Change change) {
    return node.read(Objects.requireNonNull(change.before()).handle()) != null;
  }

  /** Writes resume, go on for more than the smallest disk holds, and reach every node. */
  private void assertRecovers() {
    writeEventually(put(0, SMALL));
    cluster.pass(15_000);
    for (int i = 0; i < 1_100; i++) {
      assertThat(write(put(0, SMALL))).as("write %d", i).isNull();
      cluster.pass(5);
    }
    for (KvNode each : cluster.running()) {
      cluster.until(() -> each.machine.hash().equals(cluster.leaderNow().machine.hash()));
      each.checkpoint();
    }
  }

  private long copiedBytes() {
    return node.disk.trace().stream()
        .filter(call -> call.startsWith("write values-"))
        .mapToLong(call -> Long.parseLong(call.substring(call.indexOf('+') + 1)))
        .sum();
  }

  private void writeEventually(KvCommand command) {
    Refusal refusal = write(command);
    for (int seconds = 0; refusal != null && seconds < 40; seconds++) {
      cluster.pass(1_000);
      refusal = write(command);
    }
    assertThat(refusal).isNull();
  }

  private @Nullable Refusal write(KvCommand command) {
    KvNode leader = Objects.requireNonNullElse(cluster.leader(), node);
    return cluster.await(leader.submit(command)).refusal();
  }

  private static Put put(int key, int valueBytes) {
    return new Put(null, key(key), KvValue.bytes(new byte[valueBytes]));
  }

  private static Bytes key(int number) {
    return ValueCluster.key("k" + number);
  }
}

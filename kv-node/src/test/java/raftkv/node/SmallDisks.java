package raftkv.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import raftkv.errors.Refusal;
import raftkv.node.turn.SnapshotPolicy;
import raftkv.ports.DiskBudget;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** The base of tests that fill disks. Sizes are 1/256 of the defaults, so 16 files are 256 MiB. */
abstract class SmallDisks {
  static final int FILE = 64 << 10;
  static final int SMALL = 400;
  static final int LARGE = 1_500;

  /** Leaves no garbage that a checkpoint could free. */
  static final int WHOLE_SEGMENT = 64_300;

  FixedCluster cluster;
  KvNode node;
  int keys;

  /** Starts one node for each disk size, in files. */
  void start(int... disks) {
    create(disks);
    cluster.form();
  }

  void create(int... disks) {
    cluster = new FixedCluster(disks.length, 5);
    cluster.network.pieceBytes = FILE;
    // Scaled values are small answers, so this stands for the budgets of both kinds.
    cluster.limits = KvLimits.DEFAULTS.withMaxStoredAnswerBytes(6 * FILE);
    cluster.retainedLogBytes = 2 * FILE;
    cluster.tuning = config -> config.withSnapshots(scaled(config.snapshots()));
    for (int i = 0; i < disks.length; i++) {
      cluster.node(i + 1).historyFloorBytes = 2 * FILE;
      cluster.node(i + 1).disk.capacity((long) disks[i] * FILE);
    }
    node = cluster.node(1);
  }

  private static SnapshotPolicy scaled(SnapshotPolicy policy) {
    return new SnapshotPolicy(
        8 * FILE,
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

  /** Writes new keys until checkpoints free no more space for them. */
  void fill(int valueBytes) {
    while (add(valueBytes)) {
      while (add(valueBytes)) {
        // until the disk is full
      }
      cluster.pass(13_000);
    }
  }

  private boolean add(int valueBytes) {
    Refusal refusal = write(put(keys, valueBytes));
    assertThat(refusal == null ? null : refusal.reason()).isIn(null, Refusal.Reason.DISK_FULL);
    keys += refusal == null ? 1 : 0;
    return refusal == null;
  }

  void delete(IntPredicate chosen) {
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

  /** As the node's own log files do when they grow. */
  void takePartOfTheReserve() {
    leaveUnreserved(-FILE / 2);
  }

  /** Resizes the disk. On these small disks, the margin is a quarter of that size. */
  void leaveUnreserved(long bytes) {
    DiskBudget budget = node.directory().values().space().last();
    long forCheckpoints = budget.reservedBytes() - budget.marginBytes();
    node.disk.capacity((node.disk.usedBytes() + forCheckpoints + bytes) * 4 / 3);
  }

  void deleteAllAtOnce() {
    List<TxnStep> all = List.of(new TxnStep.Remove(KeyRange.ALL, false));
    writeEventually(new Txn(null, new TxnBranches(List.of(), all, List.of())));
  }

  /** Writes resume, go on for more than the smallest disk holds, and reach every node. */
  void assertRecovers() {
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

  long copiedBytes() {
    return node.disk.trace().stream()
        .filter(call -> call.startsWith("write values-"))
        .mapToLong(call -> Long.parseLong(call.substring(call.indexOf('+') + 1)))
        .sum();
  }

  void writeEventually(KvCommand command) {
    Refusal refusal = write(command);
    for (int seconds = 0; refusal != null && seconds < 40; seconds++) {
      cluster.pass(1_000);
      refusal = write(command);
    }
    assertThat(refusal).isNull();
  }

  @Nullable Refusal write(KvCommand command) {
    KvNode leader = Objects.requireNonNullElse(cluster.leader(), node);
    return cluster.await(leader.submit(command)).refusal();
  }

  static Put put(int key, int valueBytes) {
    return new Put(null, key(key), KvValue.bytes(new byte[valueBytes]));
  }

  static Bytes key(int number) {
    return ValueCluster.key("k" + number);
  }
}

package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import raftkv.node.contract.NodeStatus;
import raftkv.raft.NodeId;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.client.WriteProbe;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.node.NodeTuning;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;
import raftkv.storage.DataDirectory;

/**
 * Checks what must hold within a bounded time, once the faults have stopped and the operator has
 * followed docs/recovery.md:
 *
 * <ol>
 *   <li>The cluster accepts writes, and every running member catches up and can checkpoint.
 *   <li>Disk use falls to what docs/sizing.md gives for the data that is left, and no node keeps
 *       more than two snapshots.
 *   <li>Every node can restart, with unchanged settings.
 *   <li>No data is lost: every node's backup equals the reference model. The {@link Operator} has
 *       removed or overwritten the keys without an intact copy, and checked the report of them.
 * </ol>
 */
final class RecoveryPromise {
  private static final long LIMIT_NANOS = 90 * Timeline.SECOND;

  /**
   * The fixed 1 GB of docs/sizing.md besides the margin is 60 files of 16 MiB, or 8 times the log
   * per checkpoint.
   */
  private static final long SLACK_FILES = 60;

  private static final long SLACK_CHECKPOINTS = 8;

  /** With less free space than this, value files are packed (docs/internals/budgets.md). */
  private static final long SPARE_FILES = 16;

  /** The newest snapshot and the one before it (docs/internals/budgets.md). */
  private static final long KEPT_SNAPSHOTS = 2;

  /**
   * The older snapshot stays, with the log since then: twice its size, and more on a member whose
   * turn comes late. After a large delete, that exceeds what the remaining data explains.
   */
  private static final long RETAINED_PER_SNAPSHOT_BYTE = 4;

  private static final double PACKED_FACTOR = 1.15;

  private final SimWorld world;
  private final RandomGenerator random;
  private final Load load;

  RecoveryPromise(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.load = new Load(world, random);
  }

  void check() {
    world.note("checking the recovery promise");
    expectWrites("");
    world.nodes().forEach(this::expectCheckpoint);
    for (SimNode node : world.nodes()) {
      await(
          () -> "node " + node.id() + " uses more disk than " + allowedBytes(node) + " bytes",
          () -> node.isServing() && bytesInUse(node) <= allowedBytes(node));
      await(
          () -> "node " + node.id() + " keeps " + snapshots(node) + " snapshots",
          () -> snapshots(node) <= KEPT_SNAPSHOTS);
    }
    for (SimNode node : world.nodes()) {
      if (node.isUp()) {
        world.end(node, random.nextBoolean() ? SimNode.End.KILLED : SimNode.End.POWER_CUT);
      }
    }
    world.nodes().forEach(world::start);
    expectWrites(" after a restart of all nodes");
    world.nodes().forEach(this::expectData);
  }

  private void expectWrites(String when) {
    for (SimNode node : world.nodes()) {
      Put probe = new Put(null, Load.key("probe-" + node.id()), KvValue.text(WriteProbe.VALUE));
      await(
          () -> "node " + node.id() + " accepts no write" + when,
          () -> load.writeAt(node, probe).failure() == null);
    }
    long index = world.checker().committed().lastIndex();
    List<NodeId> all = world.nodes().stream().map(SimNode::id).toList();
    await(
        () -> "a member does not catch up" + when,
        () ->
            world.checker().haveApplied(all, index)
                && all.stream().allMatch(world.checker()::isSettled));
  }

  private void expectCheckpoint(SimNode node) {
    long index = world.checker().committed().lastIndex();
    await(
        () -> "node " + node.id() + " cannot checkpoint",
        () -> {
          NodeStatus status = load.status(node);
          boolean done = status != null && status.snapshots().lastIndex() >= index;
          if (!done) {
            world.askForSnapshot(node);
          }
          return done;
        });
  }

  /**
   * The bound of {@link #allowedBytes} is above the size of a small disk. There, and on any disk
   * that has little space left, the value files have to be packed.
   */
  void expectPackedValues() {
    for (SimNode node : world.nodes()) {
      await(
          () -> "node " + node.id() + " keeps " + valueFileBytes(node) + " bytes of value files",
          () -> node.isServing() && valueFileBytes(node) <= allowedValueFileBytes(node));
    }
  }

  private long allowedValueFileBytes(SimNode node) {
    long fileBytes = world.valuePlan().fileBytes();
    long spare = SPARE_FILES * fileBytes;
    long values = liveValueBytes(node.machine());
    return node.disk().capacityBytes() - node.disk().usedBytes() < spare
        ? (long) (PACKED_FACTOR * values) + fileBytes
        : 2 * values + spare;
  }

  private static long valueFileBytes(SimNode node) {
    return node.values().files().valueFileBytes();
  }

  /** History that a watch holds back is not data that is left. */
  private static long liveValueBytes(KvStateMachine state) {
    return Math.min(state.storedValueBytes(), state.liveBytes() + state.historyBytes());
  }

  /** A node keeps damaged files for inspection, and the manual leaves them to the operator. */
  private static long bytesInUse(SimNode node) {
    return node.disk().usedBytes() - node.disk().usedBytes(Operator.DAMAGED_FILES);
  }

  /** Simulated snapshots are so small that hundreds of them fit into {@link #allowedBytes}. */
  private static long snapshots(SimNode node) {
    return snapshotNames(node).count();
  }

  private static Stream<String> snapshotNames(SimNode node) {
    return node.disk().names().stream()
        .filter(name -> name.startsWith(DataDirectory.SNAPSHOT_PREFIX));
  }

  private long allowedBytes(SimNode node) {
    NodeTuning tuning = world.tuning();
    long fileBytes = Math.max(tuning.segmentBytes(), world.valuePlan().fileBytes());
    long slack = Math.max(SLACK_FILES * fileBytes, SLACK_CHECKPOINTS * tuning.snapshotLogBytes());
    if (!node.isServing()) {
      return slack;
    }
    KvStateMachine state = node.machine();
    long largestSnapshot = snapshotNames(node).mapToLong(node.disk()::usedBytes).max().orElse(0);
    long checkpointsAndLog =
        Math.max(8 * state.heapBytes(), RETAINED_PER_SNAPSHOT_BYTE * largestSnapshot);
    return 2 * liveValueBytes(state) + checkpointsAndLog + slack;
  }

  private void expectData(SimNode node) {
    List<BackupDownload> attempts = new ArrayList<>();
    await(
        () -> "node " + node.id() + " gives no backup: " + attempts,
        () -> {
          attempts.clear();
          if (node.isServing()) {
            attempts.add(load.backup(node));
          }
          return attempts.stream().anyMatch(BackupDownload::isComplete);
        });
    BackupDownload backup = attempts.get(0);
    List<KvEntry> expected = world.checker().committed().reference().entriesAt(backup.index());
    if (!backup.entries().equals(expected)) {
      throw violated(world, "the backup of node " + node.id() + " differs from the model");
    }
  }

  /** Polls often at first, because most conditions hold at once and every seed runs this. */
  private void await(Supplier<String> otherwise, BooleanSupplier condition) {
    long begun = world.timeline().baseNanos();
    while (!condition.getAsBoolean()) {
      long waited = world.timeline().baseNanos() - begun;
      if (waited > LIMIT_NANOS) {
        throw violated(world, otherwise.get());
      }
      world.runFor(Math.min(Timeline.SECOND, 20 * Timeline.MILLI + waited / 2));
    }
  }

  /** Records and throws a violation of the promise. */
  static Violation violated(SimWorld world, String what) {
    return LivenessFailure.violated(world, "recovery", what);
  }
}

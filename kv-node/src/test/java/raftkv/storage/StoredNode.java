package raftkv.storage;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.boot.DirectoryRecovery;
import raftkv.errors.StorageFailure;
import raftkv.ports.Disk;
import raftkv.ports.EntryCodec;
import raftkv.ports.LogStore;
import raftkv.raft.DurableState;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftNode;
import raftkv.raft.Write;
import raftkv.raft.Xoshiro256;
import raftkv.state.KvStateMachine;
import raftkv.state.model.KvLimits;
import raftkv.storage.snapshot.FileSnapshotStore;
import raftkv.storage.snapshot.StartChoice;
import raftkv.storage.snapshot.StoredSnapshot;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;
import raftkv.storage.wal.TaskQueue;
import raftkv.storage.wal.WalTimer;

/**
 * The files of a node, opened as a server opens them: directory, snapshots, log, state machine, and
 * the Raft core, which writes what the start decides (safety rule 6.6). The test controls workers
 * and time.
 */
final class StoredNode implements LogStore.Listener, WalTimer {
  private static final NodeId NODE = new NodeId(1);
  private static final RaftConfig CONFIG =
      RaftConfig.of(
          NODE,
          List.of(NODE, new NodeId(2), new NodeId(3)),
          new EntryCodec(),
          KvLimits.DEFAULTS.encode());

  /** Workers that are running a task, and must not begin another one inside it. */
  private final List<TaskQueue> busy = new ArrayList<>();

  final TaskQueue diskWorker = new TaskQueue();
  final TaskQueue fileWorker = new TaskQueue();
  final TaskQueue snapshotWorker = new TaskQueue();
  final DataDirectory directory;
  final DurableState durable;
  final StartChoice choice;
  final List<StoredSnapshot> stored;
  final KvStateMachine machine = KvStateMachine.empty();
  final FileSnapshotStore snapshots;
  final SegmentedWal wal;

  /** What the core writes before the node sends its first message, or null. */
  final @Nullable Write first;

  /** The membership with which the core starts. */
  final @Nullable Membership membership;

  /** Called with each ticket when it is reported. */
  LongConsumer promises = ticket -> {};

  private final ArrayDeque<Runnable> alarms = new ArrayDeque<>();
  private long nowNanos;

  /** Locks, recovers and starts. If the start is refused, the lock is released. */
  StoredNode(Disk disk) {
    directory = DataDirectory.open(disk, NODE, ignored -> {});
    boolean done = false;
    try {
      FileSnapshotStore.Readers readers =
          new FileSnapshotStore.Readers(machine::reader, machine::checker);
      DirectoryRecovery.Intact found =
          NodeFiles.intact(directory, NodeFiles.SMALL, machine, StoredNode::refuseDamage);
      RecoveredLog log = found.log();
      DurableState onDisk = found.durable();
      durable = onDisk.inMemory();
      choice = StartChoice.of(durable.snapshot(), durable.entries());
      stored = found.snapshots().stored();
      snapshots =
          new FileSnapshotStore(
              directory.values(), snapshotWorker, Runnable::run, readers, stored, ignored -> {});
      wal =
          log.start(
              new SegmentedWal.Dependencies(diskWorker, fileWorker, this, ignored -> {}), this);
      RaftNode core = RaftNode.restore(CONFIG, onDisk, new Xoshiro256(1), 0);
      first = core.takeReady().write();
      membership = core.configuration().latest();
      done = true;
    } finally {
      if (!done) {
        directory.close();
      }
    }
  }

  /** A power cut can tear the end of the log, but never damages a finished snapshot. */
  private static void refuseDamage(String warning) {
    if (!warning.contains("torn tail")) {
      throw new AssertionError(warning);
    }
  }

  /** Runs one task of that worker, unless it is running one. */
  boolean maybeRun(TaskQueue worker) {
    if (busy.contains(worker)) {
      return false;
    }
    busy.add(worker);
    boolean ran = worker.runOne();
    busy.remove(worker);
    return ran;
  }

  /** Runs all workers until no task is left. */
  void run() {
    while (maybeRun(diskWorker) || maybeRun(fileWorker) || maybeRun(snapshotWorker)) {
      // until no task is left
    }
  }

  /** Lets the log be idle for as long as it takes to write a marker. */
  void idle() {
    nowNanos += NodeFiles.SMALL.idleNanos();
    for (int i = alarms.size(); i > 0; i--) {
      alarms.remove().run();
    }
    run();
  }

  void close() {
    fileWorker.runAtOnce();
    diskWorker.runAtOnce();
    wal.close();
  }

  @Override
  public void persisted(long ticket) {
    promises.accept(ticket);
  }

  @Override
  public void failed(StorageFailure failure) {
    throw failure;
  }

  @Override
  public long nowNanos() {
    return nowNanos;
  }

  @Override
  public void schedule(Runnable task, long delayNanos) {
    alarms.add(task);
  }
}

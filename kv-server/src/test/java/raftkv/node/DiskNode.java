package raftkv.node;

import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.node.recovery.LogRestoration;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.ExitCode;
import raftkv.ports.LogFragments;
import raftkv.ports.Outcome;
import raftkv.ports.StorageFailure;
import raftkv.ports.Transport;
import raftkv.ports.Worker;
import raftkv.ports.Written;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.storage.DataDirectory;
import raftkv.storage.MemoryDisk;
import raftkv.storage.PowerCutOutcome;
import raftkv.storage.wal.DamagedLog;
import raftkv.storage.wal.LogRecovery;
import raftkv.storage.wal.RecoveredLog;
import raftkv.storage.wal.SegmentedWal;
import raftkv.storage.wal.WalConfig;
import raftkv.storage.wal.WalTimer;

/** A node on a disk in memory, which repairs its log if necessary and then runs. */
final class DiskNode {
  static final WalConfig WAL = new WalConfig(64 << 10, 4 << 10, 20 * MILLI, 1_000 * MILLI);

  final NodeId id;
  final List<LogRestoration.Result> outcomes = new ArrayList<>();
  final List<NodeFailure> failures = new ArrayList<>();
  MemoryDisk disk = new MemoryDisk();
  TextMachine machine = new TextMachine();
  private final DiskCluster cluster;
  private final MemoryFence fence = new MemoryFence();
  private VirtualTime.@Nullable Loop loop;
  private @Nullable Requests requests;
  private boolean restoring;
  private int starts;

  DiskNode(DiskCluster cluster, NodeId id) {
    this.cluster = cluster;
    this.id = id;
  }

  void start() {
    starts++;
    VirtualTime.Loop newLoop = cluster.time.new Loop();
    loop = newLoop;
    DataDirectory directory = DataDirectory.open(disk, id, warning -> {});
    try {
      run(newLoop, LogRecovery.recover(directory, WAL, warning -> {}));
    } catch (StorageFailure failure) {
      if (failure.exitCode() != ExitCode.DAMAGED) {
        throw failure;
      }
      heal(newLoop, DamagedLog.examine(directory, WAL, null));
    }
  }

  private void heal(VirtualTime.Loop on, DamagedLog damaged) {
    restoring = true;
    Transport transport = cluster.network.connect(id);
    LogRestoration restoration =
        new LogRestoration(
            NodeConfig.of(cluster.configOf(id)),
            on,
            transport,
            damaged.fragments(),
            new MemorySnapshots(cluster.time).open(machine),
            outcome -> on.execute(() -> healed(on, damaged, outcome)));
    requests = restoration.requests();
    restoration.start();
  }

  private void healed(VirtualTime.Loop on, DamagedLog damaged, LogRestoration.Result outcome) {
    outcomes.add(outcome);
    LogFragments text = Objects.requireNonNull(outcome.log(), "no node has a snapshot here");
    cluster.network.gone(id); // The node that repaired its log ends, and so do its links.
    run(on, damaged.replaceBy(text, warning -> {}));
    restoring = false;
  }

  private void run(VirtualTime.Loop on, RecoveredLog recovered) {
    machine = new TextMachine();
    NodeAssembly assembly = new NodeAssembly(NodeConfig.of(cluster.configOf(id)), on);
    Worker worker = task -> on.schedule(task, MILLI / 5);
    SegmentedWal log =
        recovered.start(
            new SegmentedWal.Dependencies(worker, worker, timer(on), warning -> {}),
            assembly.completions());
    NodePorts ports =
        new NodePorts(
            log,
            cluster.network.connect(id),
            machine,
            fence,
            new MemorySnapshots(cluster.time).open(machine),
            new NoValues(),
            0,
            TokenKeySource.daily(new Xoshiro256(id.value()), () -> 0),
            failures::add);
    RaftRuntime runtime =
        assembly.assemble(
            recovered.startingFrom(null),
            ports,
            new Xoshiro256(cluster.seed * 1_000 + id.value() * 100L + starts));
    requests = runtime.requests();
    runtime.start();
  }

  static WalTimer timer(VirtualTime.Loop on) {
    return new WalTimer() {
      @Override
      public long nowNanos() {
        return on.nowNanos();
      }

      @Override
      public void schedule(Runnable task, long delayNanos) {
        on.schedule(task, delayNanos);
      }
    };
  }

  /** Switches the machine off. Only forced data remains. */
  void kill() {
    if (loop != null) {
      loop.kill();
    }
    cluster.network.gone(id);
    disk = disk.crash(PowerCutOutcome.none());
    requests = null;
    restoring = false;
  }

  boolean isRestoring() {
    return restoring;
  }

  NodeStatus status() {
    Answer<NodeStatus> answer = new Answer<>();
    requests().status(answer);
    cluster.time.passUntil(answer::isThere, 0);
    return answer.get();
  }

  boolean counts() {
    return !restoring && status().raft().counts();
  }

  boolean isLeading() {
    return !restoring && id.equals(status().raft().leader()) && status().condition().isEmpty();
  }

  boolean writes(String command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 5_000 * MILLI;
    requests()
        .write(
            new WriteRequest(
                TextMachine.command(command), true, WriteRequest.Routing.ANY, deadline),
            answer);
    return cluster.time.passUntil(answer::isThere, 6_000 * MILLI) && answer.get().isDone();
  }

  private Requests requests() {
    if (requests == null) {
      throw new IllegalStateException("node " + id + " is not up");
    }
    return requests;
  }
}

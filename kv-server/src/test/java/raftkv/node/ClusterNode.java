package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.TransferRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.node.contract.WriteRequest.Routing;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.TokenKeySource;
import raftkv.ports.Outcome;
import raftkv.ports.SnapshotFile;
import raftkv.ports.StateImage;
import raftkv.ports.StateMachine;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.Xoshiro256;

/** A member whose disk survives when its process is killed and started again. */
public final class ClusterNode {
  public final NodeId id;
  public final MemoryLog log;
  final MemoryFence fence = new MemoryFence();
  final MemorySnapshots snapshots;
  public final List<NodeFailure> failures = new ArrayList<>();
  private final MemoryCluster cluster;
  public TextMachine machine = new TextMachine();
  private VirtualTime.@Nullable Loop loop;
  private @Nullable RaftRuntime runtime;
  private int starts;

  /** The newest level of the state that the program knows which the next start runs. */
  int newestLevel = 1;

  private boolean paused;

  ClusterNode(MemoryCluster cluster, NodeId id) {
    this.cluster = cluster;
    this.id = id;
    this.log = new MemoryLog(cluster.time);
    this.snapshots = new MemorySnapshots(cluster.time);
  }

  void start() {
    starts++;
    machine = new TextMachine(newestLevel);
    loop = cluster.time.new Loop();
    RaftConfig raft = cluster.configOf(id);
    NodeAssembly assembly =
        new NodeAssembly(
            cluster.tuning.apply(
                NodeConfig.of(raft)
                    .withLog(LogPolicy.DEFAULT.withRetainedBytes(cluster.retainedLogBytes))),
            loop);
    StateMachine driven = cluster.machines.apply(this);
    StateImage image = snapshots.image(driven);
    SnapshotFile newest = snapshots.newest();
    if (image != null) {
      driven.restore(image);
    }
    NodePorts ports =
        new NodePorts(
            log.open(assembly.completions()),
            cluster.network.connect(id, newestLevel),
            driven,
            fence,
            snapshots.open(driven),
            new NoValues(),
            0,
            TokenKeySource.daily(new Xoshiro256(id.value()), () -> 0),
            failures::add);
    Xoshiro256 random = new Xoshiro256(cluster.seed * 1_000 + id.value() * 100L + starts);
    runtime = assembly.assemble(log.durable(newest == null ? null : newest.meta()), ports, random);
    runtime.start();
  }

  /** Kills the process, as SIGKILL does. */
  void kill() {
    loop().kill();
    log.crash();
    snapshots.crash();
    cluster.network.gone(id);
    runtime = null;
  }

  /** Deletes all data of the node. */
  void wipe() {
    log.wipe();
    snapshots.wipe();
  }

  boolean isUp() {
    return runtime != null && !paused;
  }

  /** Pauses the process, as SIGSTOP does. */
  public void pause() {
    paused = true;
    loop().pause();
  }

  /** Continues the process, as SIGCONT does. */
  public void resume() {
    paused = false;
    loop().resume();
  }

  VirtualTime.Loop loop() {
    if (loop == null) {
      throw new IllegalStateException("never started");
    }
    return loop;
  }

  RaftRuntime runtime() {
    if (runtime == null) {
      throw new IllegalStateException("not running");
    }
    return runtime;
  }

  // Requests. The test reads the answers later.

  public Answer<Outcome<Written>> write(String command) {
    return write(command, true, Routing.ANY, 5_000);
  }

  public Answer<Outcome<Written>> write(
      String command, boolean identified, Routing routing, long millis) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * VirtualTime.MILLI;
    runtime()
        .requests()
        .write(
            new WriteRequest(TextMachine.command(command), identified, routing, deadline), answer);
    return answer;
  }

  Answer<Outcome<Written>> command(Bytes command) {
    Answer<Outcome<Written>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 5_000 * VirtualTime.MILLI;
    runtime().requests().write(new WriteRequest(command, true, Routing.ANY, deadline), answer);
    return answer;
  }

  /** A linearizable read. The answer keeps the value that the state machine had at that moment. */
  public ReadOf read(String key) {
    return read(key, new ReadRequest.Linearizable(), 5_000);
  }

  public ReadOf read(String key, ReadRequest.Consistency consistency, long millis) {
    ReadOf read = new ReadOf(this, key);
    long deadline = cluster.time.nowNanos() + millis * VirtualTime.MILLI;
    runtime().requests().read(new ReadRequest(consistency, deadline), read);
    return read;
  }

  Answer<Outcome<HashAnswer>> stateHash(long index, long millis) {
    Answer<Outcome<HashAnswer>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * VirtualTime.MILLI;
    runtime().requests().stateHash(new HashRequest(index, deadline), answer);
    return answer;
  }

  public Answer<Outcome<NodeId>> transfer(@Nullable NodeId target) {
    Answer<Outcome<NodeId>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + 2_000 * VirtualTime.MILLI;
    runtime().requests().transfer(new TransferRequest(target, deadline), answer);
    return answer;
  }

  Answer<Outcome<SnapshotFile>> snapshot(long millis) {
    Answer<Outcome<SnapshotFile>> answer = new Answer<>();
    long deadline = cluster.time.nowNanos() + millis * VirtualTime.MILLI;
    runtime().requests().snapshot(new SnapshotRequest(deadline), answer);
    return answer;
  }

  public NodeStatus status() {
    Answer<NodeStatus> answer = new Answer<>();
    runtime().requests().status(answer);
    cluster.time.passUntil(answer::isThere, 0);
    return answer.get();
  }
}

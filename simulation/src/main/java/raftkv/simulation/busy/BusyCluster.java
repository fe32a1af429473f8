package raftkv.simulation.busy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.disk.BitRot;
import raftkv.simulation.disk.DiskFaults;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.findings.Violations;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.NetworkFaults;
import raftkv.simulation.net.Program;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.NodeEnvironment;
import raftkv.simulation.node.NodeTuning;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.Trace;
import raftkv.simulation.values.ValueChecker;
import raftkv.simulation.values.ValuePlan;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/**
 * Three nodes without clients, in virtual time, observed by all checkers. Runs with equal seeds are
 * equal.
 */
public final class BusyCluster {
  private static final int NODES = 3;
  static final long LIMIT_NANOS = 20 * Timeline.SECOND;

  /** A node ignores its own lateness for this time after its start. */
  private static final long WARM_UP_NANOS = 11 * Timeline.SECOND;

  private static final long FORCE_NANOS = 800 * Timeline.MICRO;

  private final Timeline timeline = new Timeline();
  private final Trace trace = new Trace(timeline, null);
  private final Violations violations = new Violations();
  private final Xoshiro256 random;
  private final ClusterChecker checker;
  private final SimNetwork network;
  private final List<SimNode> nodes = new ArrayList<>();

  /**
   * Starts the nodes, and runs them until they have elected a leader.
   *
   * @param learns whether election timeouts grow while event loops run late (ADR 43)
   */
  public BusyCluster(long seed, boolean learns) {
    this(seed, tuning(learns, Pressure.NONE));
  }

  private BusyCluster(long seed, NodeTuning tuning) {
    this.random = new Xoshiro256(seed);
    this.checker = new ClusterChecker(timeline, trace, new EventCounts(), violations, NODES, NODES);
    this.network = new SimNetwork(timeline, new NetworkFaults(random), checker, NODES);
    List<NodeId> members = new ArrayList<>();
    for (int id = 1; id <= NODES; id++) {
      members.add(new NodeId(id));
    }
    for (NodeId id : members) {
      SimDisk disk =
          new SimDisk(
              timeline,
              new DiskFaults(timeline, random, FORCE_NANOS),
              random,
              "disk-" + id,
              tuning.diskBytes());
      NodeEnvironment environment =
          new NodeEnvironment(
              id,
              Launch.founder(id, NODES),
              timeline,
              disk,
              network,
              tuning,
              checker,
              ValuePlan.inMemory(1),
              checkValues(id, disk),
              warning -> {});
      SimNode node =
          new SimNode(
              environment,
              random.nextLong(),
              0,
              (failed, failure) -> violations.violated("exit", failure.sentence()));
      nodes.add(node);
      node.start();
    }
    runUntil(() -> checker.leader() > 0);
    runFor(WARM_UP_NANOS);
  }

  /** A cluster whose state has reached the newest format level. */
  static BusyCluster atNewestLevel(long seed) {
    return atNewestLevel(seed, Pressure.NONE);
  }

  static BusyCluster atNewestLevel(long seed, Pressure pressure) {
    BusyCluster cluster = new BusyCluster(seed, tuning(true, pressure));
    int newest = FormatLevel.NEWEST.number();
    for (int node = 1; node <= NODES; node++) {
      cluster.kill(node);
      cluster.start(node, Program.CURRENT);
    }
    cluster.runUntil(() -> cluster.nodes.stream().allMatch(node -> node.level() == newest));
    cluster.runFor(Timeline.SECOND);
    return cluster;
  }

  private ValueChecker checkValues(NodeId id, SimDisk disk) {
    return ValueChecker.watching(
        id,
        disk,
        new ValueChecker.Dependencies(
            timeline, violations, new EventCounts(), checker.committed().reference()::level));
  }

  private static NodeTuning tuning(boolean learns, Pressure pressure) {
    return new NodeTuning(
        64 << 10,
        256 << 10,
        1_024,
        false,
        0,
        64L << 20,
        1_024,
        KvLimits.DEFAULTS,
        learns,
        false,
        pressure,
        Long.MAX_VALUE);
  }

  /** Kills the process of a node. */
  public void kill(int node) {
    nodes.get(node - 1).end(SimNode.End.KILLED);
  }

  /** Replaces the data of a killed node by an empty volume. */
  public void wipe(int node) {
    nodes.get(node - 1).wipe();
  }

  /** Starts a killed node with that program. */
  public void start(int node, Program program) {
    nodes.get(node - 1).installProgram(program);
    nodes.get(node - 1).start();
  }

  /** The level of a node's state; 0 if the node is not running. */
  public int level(int node) {
    return nodes.get(node - 1).level();
  }

  /** Runs the cluster for that time. */
  public void runFor(long nanos) {
    long until = timeline.baseNanos() + nanos;
    while (timeline.nextNanos() <= until) {
      runNext();
    }
    timeline.idleUntil(until);
  }

  /**
   * Runs the cluster until the condition holds, for at most 20 seconds. Returns the time it took.
   */
  public long runUntil(BooleanSupplier holds) {
    long begun = timeline.baseNanos();
    while (!holds.getAsBoolean() && timeline.baseNanos() - begun < LIMIT_NANOS) {
      runNext();
    }
    return timeline.baseNanos() - begun;
  }

  private void runNext() {
    timeline.runNext();
    Violation violation = violations.first();
    if (violation != null) {
      throw violation;
    }
  }

  /** The number of the newest leader. */
  public int leader() {
    return checker.leader();
  }

  /** A hash of all events. Equal runs have equal hashes. */
  public long traceHash() {
    return trace.hash();
  }

  /** A random number from {@code from} to {@code to}, both included. It depends on the seed. */
  public long between(long from, long to) {
    return Xoshiro256.between(random, from, to);
  }

  /**
   * Makes the process of a node run and pause in turn from now on, as on a machine with too few
   * processors.
   */
  public void pauseRepeatedly(int node, LongSupplier runNanos, LongSupplier pauseNanos) {
    timeline.after(
        runNanos.getAsLong(),
        () -> {
          long pause = pauseNanos.getAsLong();
          nodes.get(node - 1).pause(pause);
          timeline.after(pause, () -> pauseRepeatedly(node, runNanos, pauseNanos));
        });
  }

  /** Adds between half of that time and all of it to each fsync of each node. */
  void slowDownDisks(long nanos) {
    nodes.forEach(node -> node.disk().faults().slowDown(nanos, LIMIT_NANOS));
  }

  /** Drops all messages between a node and the others. The connections stay. */
  public void silence(int node) {
    for (int other = 1; other <= NODES; other++) {
      if (other != node) {
        network.cut(node, other);
        network.cut(other, node);
      }
    }
  }

  /** Ends {@link #silence} for all nodes. */
  public void endSilence() {
    network.heal();
  }

  /** Asks a node for its status, and runs the cluster until it answers. */
  public NodeStatus status(int node) {
    Requests requests = nodes.get(node - 1).requests();
    if (requests == null) {
      throw new IllegalStateException("node " + node + " is not running");
    }
    @Nullable NodeStatus[] answer = new NodeStatus[1];
    requests.status(status -> answer[0] = status);
    runUntil(() -> answer[0] != null);
    NodeStatus status = answer[0];
    if (status == null) {
      throw new IllegalStateException("node " + node + " does not answer");
    }
    return status;
  }

  long nowNanos() {
    return timeline.nowNanos();
  }

  SimNode node(int node) {
    return nodes.get(node - 1);
  }

  SimNetwork network() {
    return network;
  }

  /** Sends a put with a value of that size to a node, without waiting for the outcome. */
  void put(int node, int valueBytes, LongConsumer onApplied) {
    Requests requests = awaitRequests(node);
    KvValue value = KvValue.text("v".repeat(valueBytes));
    Bytes put = CommandCodec.encode(new Put(null, Bytes.wrap(new byte[] {'k'}), value));
    requests.write(
        new WriteRequest(put, false, WriteRequest.Routing.ANY, requests.nowNanos() + LIMIT_NANOS),
        outcome -> {
          if (outcome.isDone()) {
            onApplied.accept(outcome.get().position().index());
          }
        });
  }

  /** Sends several puts to a node at once. */
  void putMany(int node, int count, int valueBytes) {
    for (int i = 0; i < count; i++) {
      put(node, valueBytes, index -> {});
    }
  }

  /** Asks a node for a snapshot, without waiting for it. */
  void askForSnapshot(int node) {
    Requests requests = awaitRequests(node);
    requests.snapshot(new SnapshotRequest(requests.nowNanos() + LIMIT_NANOS), outcome -> {});
  }

  /** Cuts the power of a node during a later fsync, or after a second if there is none. */
  void cutPower(int node, int fsyncsBefore) {
    SimNode victim = node(node);
    boolean[] isDue = {false};
    victim.disk().faults().duringForce(fsyncsBefore, () -> isDue[0] = true);
    long limit = timeline.baseNanos() + Timeline.SECOND;
    runUntil(() -> isDue[0] || timeline.baseNanos() > limit);
    victim.end(SimNode.End.POWER_CUT);
  }

  /** Flips a bit in the log of a killed node. */
  void damageLog(int node) {
    new BitRot(node(node).disk(), random).flip(1);
    checker.damaged(new NodeId(node));
  }

  /** Cuts the power of a node during its next fsync, which leaves a sector half written. */
  void tearSector(int node) {
    node(node).disk().faults().tearSector();
    checker.damaged(new NodeId(node));
    cutPower(node, 0);
  }

  /** Flips a bit in the last write to the log of a node that has lost its power. */
  void damageLastWrite(int node) {
    new BitRot(node(node).disk(), random).flipLastWrite();
    checker.damaged(new NodeId(node));
  }

  /** Runs the cluster until a node that was started accepts requests. */
  Requests awaitRequests(int node) {
    SimNode started = nodes.get(node - 1);
    runUntil(started::isServing);
    return Objects.requireNonNull(started.requests(), "the node serves");
  }
}

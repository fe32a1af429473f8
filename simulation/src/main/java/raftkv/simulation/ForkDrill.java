package raftkv.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import raftkv.errors.ExitCode;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.node.contract.SnapshotRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.client.ClientNetwork;
import raftkv.simulation.client.DirectClient;
import raftkv.simulation.disk.DiskFaults;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.NetworkFaults;
import raftkv.simulation.net.Program;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.NodeEnvironment;
import raftkv.simulation.node.NodeTuning;
import raftkv.simulation.node.PortObserver;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValueChecker;
import raftkv.simulation.values.ValuePlan;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvValue;
import raftkv.state.model.Put;

/**
 * Forks the history of three nodes (safety rule 5.12). The checkers follow one history, so the
 * drill has a cluster of its own, which they do not observe.
 *
 * <ol>
 *   <li>One node is down. The two others acknowledge writes, perhaps after an election.
 *   <li>One of them, the keeper, goes down. The other is rolled back, and goes on with the third.
 *   <li>They write more or less than the keeper has, and may drop their logs.
 *   <li>The keeper returns. It has to stop, stay stopped, and be restored with those writes.
 * </ol>
 */
final class ForkDrill {
  private static final int NODES = 3;
  private static final long LIMIT_NANOS = 20 * Timeline.SECOND;

  /** Long enough for each node to learn the commit index, and to drop its log. */
  private static final long SETTLE_NANOS = 300 * Timeline.MILLI;

  private final SimWorld world;
  private final Xoshiro256 random;
  private final Timeline timeline = new Timeline();
  private final List<SimNode> nodes = new ArrayList<>();
  private final DirectClient client;

  ForkDrill(SimWorld world, Xoshiro256 random) {
    this.world = world;
    this.random = random;
    SimNetwork.Tap tap = OfflineTools.ignoring(SimNetwork.Tap.class);
    SimNetwork network = new SimNetwork(timeline, new NetworkFaults(random), tap, NODES);
    for (int number = 1; number <= NODES; number++) {
      SimNode node =
          new SimNode(
              environment(new NodeId(number), network),
              random.nextLong(),
              0,
              (failed, failure) -> failed.end(SimNode.End.KILLED));
      node.installProgram(Program.CURRENT);
      nodes.add(node);
    }
    this.client = new DirectClient(new ClientNetwork(timeline, random, nodes));
  }

  private NodeEnvironment environment(NodeId id, SimNetwork network) {
    NodeTuning tuning =
        new NodeTuning(
            16 << 10,
            256 << 10,
            1_024,
            true,
            0,
            1L << 20,
            8,
            KvLimits.DEFAULTS,
            false,
            false,
            Pressure.NONE,
            Long.MAX_VALUE);
    DiskFaults faults = new DiskFaults(timeline, random, Timeline.MILLI);
    SimDisk disk = new SimDisk(timeline, faults, random, "fork-" + id, tuning.diskBytes());
    ValueChecker.Dependencies values =
        new ValueChecker.Dependencies(
            timeline, world.violations(), new EventCounts(), FormatLevel.NEWEST::number);
    return new NodeEnvironment(
        id,
        Launch.founder(id, NODES),
        timeline,
        disk,
        network,
        tuning,
        OfflineTools.ignoring(PortObserver.class),
        ValuePlan.inMemory(FormatLevel.NEWEST.number()),
        ValueChecker.watching(id, disk, values),
        warning -> {});
  }

  void run() {
    nodes.forEach(SimNode::start);
    write("common", 3);
    SimNode keeper = leader();
    SimNode absent = nodes.get(keeper.id().value() % NODES);
    SimNode reverted = nodes.get(absent.id().value() % NODES);
    absent.end(SimNode.End.KILLED);
    reverted.end(SimNode.End.POWER_CUT);
    reverted.disk().keepVolume();
    reverted.start();
    if (random.nextBoolean()) {
      keeper.end(SimNode.End.KILLED);
      keeper.start();
    }
    int only = draw(5, 20);
    write("only", only);
    keeper.end(SimNode.End.POWER_CUT);
    reverted.end(SimNode.End.POWER_CUT);

    reverted.disk().remount();
    reverted.start();
    absent.start();
    writeOtherHistory(only);

    expectStop(keeper);
    Map<String, ByteBuffer> stopped = files(keeper);
    expectStop(keeper);
    if (!files(keeper).equals(stopped)) {
      throw violated("a restart changes the directory of a node that has found a fork");
    }
    expectRestored(keeper, only);
    world.eventCounts().count(EventCounts.Kind.FORK_FOUND);
  }

  /** With the same term and a shorter log, it would be the leader that exits. */
  private void writeOtherHistory(int only) {
    int first = draw(1, 2 * only);
    write("other", first);
    for (int checkpoints = draw(0, 2); checkpoints > 0; checkpoints--) {
      for (SimNode node : nodes) {
        Requests requests = node.requests();
        if (requests != null) {
          requests.snapshot(new SnapshotRequest(requests.nowNanos() + LIMIT_NANOS), done -> {});
        }
      }
      runFor(SETTLE_NANOS);
      write("other", 1);
    }
    write("other", Math.max(0, only + 3 - first));
  }

  private void expectStop(SimNode keeper) {
    keeper.start();
    await("the node with the only copy of acknowledged writes goes on", () -> !keeper.isUp());
    NodeFailure exit = Objects.requireNonNull(keeper.exit());
    if (exit.exitCode() != ExitCode.FORKED) {
      throw violated("the node with the only copy exits: " + exit.sentence());
    }
    if (nodes.stream().filter(SimNode::isUp).count() != NODES - 1) {
      throw violated("another node has exited");
    }
  }

  private void expectRestored(SimNode keeper, int only) {
    OfflineTools.Restored restored = new OfflineTools(world).restore(keeper);
    List<KvEntry> entries = Objects.requireNonNullElse(restored.entries(), List.of());
    for (int i = 0; i < only; i++) {
      String key = "only" + i;
      if (entries.stream().noneMatch(entry -> entry.key().equals(Load.key(key)))) {
        throw violated("the acknowledged key " + key + " is not restored: " + restored.output());
      }
    }
  }

  private void write(String prefix, int count) {
    for (int i = 0; i < count; i++) {
      Put put = new Put(null, Load.key(prefix + i), KvValue.text("value"));
      await("a majority accepts no write", () -> isAcknowledged(put));
    }
    runFor(SETTLE_NANOS);
  }

  private boolean isAcknowledged(Put put) {
    List<DirectClient.Result> results = new ArrayList<>();
    client.write(leader(), put, results::add);
    await("a write gets no response", () -> !results.isEmpty());
    return results.get(0).failure() == null;
  }

  private SimNode leader() {
    List<SimNode> leaders = new ArrayList<>();
    await("no node leads", () -> leaders.addAll(nodes.stream().filter(this::leads).toList()));
    return leaders.get(0);
  }

  private boolean leads(SimNode node) {
    Requests requests = node.requests();
    if (requests == null) {
      return false;
    }
    List<NodeStatus> status = new ArrayList<>();
    requests.status(status::add);
    await("node " + node.id() + " reports no status", () -> !status.isEmpty());
    return status.get(0).raft().role() == NodeView.RoleName.LEADER;
  }

  private static Map<String, ByteBuffer> files(SimNode node) {
    Map<String, ByteBuffer> contents = new TreeMap<>();
    for (String name : node.disk().names()) {
      ByteBuffer live = node.disk().file(name).contents();
      contents.put(name, ByteBuffer.allocate(live.remaining()).put(live).flip());
    }
    return contents;
  }

  private void await(String otherwise, BooleanSupplier condition) {
    long limit = timeline.baseNanos() + LIMIT_NANOS;
    while (!condition.getAsBoolean()) {
      if (timeline.baseNanos() > limit) {
        throw violated(otherwise);
      }
      runFor(5 * Timeline.MILLI);
    }
  }

  private void runFor(long nanos) {
    long until = timeline.baseNanos() + nanos;
    while (timeline.nextNanos() <= until) {
      timeline.runNext();
    }
    timeline.idleUntil(until);
  }

  private Violation violated(String what) {
    return world.violations().violated("fork", what);
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}

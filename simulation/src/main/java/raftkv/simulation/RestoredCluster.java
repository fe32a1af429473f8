package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import raftkv.ports.FormatLevel;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.client.BackupDownload;
import raftkv.simulation.client.ClientNetwork;
import raftkv.simulation.client.WriteProbe;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.net.Launch;
import raftkv.simulation.net.NetworkFaults;
import raftkv.simulation.net.Program;
import raftkv.simulation.net.SimNetwork;
import raftkv.simulation.node.NodeEnvironment;
import raftkv.simulation.node.PortObserver;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.values.ValueChecker;
import raftkv.state.model.KvEntry;

/**
 * The rest of a restore, as in docs/backup.md: node 1 starts from the restored files, and two empty
 * nodes join it. The cluster then has to survive a power cut of each node, and of all at once. It
 * is the only one of a seed whose indexes need more than 32 bits. The checkers follow one cluster,
 * so they do not observe this one.
 */
final class RestoredCluster {
  private static final int NODES = 3;
  private static final long LIMIT_NANOS = 60 * Timeline.SECOND;

  private final SimWorld world;
  private final List<SimNode> nodes = new ArrayList<>();
  private final ClientNetwork clients;

  RestoredCluster(SimWorld world, SortedMap<String, byte[]> files) {
    this.world = world;
    Timeline timeline = world.timeline();
    SimNetwork.Tap tap = OfflineTools.ignoring(SimNetwork.Tap.class);
    SimNetwork network = new SimNetwork(timeline, new NetworkFaults(new Xoshiro256(1)), tap, NODES);
    for (int number = 1; number <= NODES; number++) {
      SimDisk disk = SimDisk.holding(timeline, number == 1 ? files : new TreeMap<>());
      NodeEnvironment environment = environment(new NodeId(number), disk, network);
      SimNode node = new SimNode(environment, number, 0, (failed, failure) -> {});
      node.installProgram(Program.CURRENT);
      nodes.add(node);
    }
    this.clients = new ClientNetwork(timeline, new Xoshiro256(1), nodes);
  }

  /** Returns the entries in the backup of a node that has joined. */
  List<KvEntry> serve(long lowestIndex) {
    SimNode first = nodes.get(0);
    first.start();
    write(first, "a restored node fails");
    if (first.machine().appliedIndex() < lowestIndex) {
      throw RecoveryPromise.violated(world, "a restored cluster begins below " + lowestIndex);
    }
    nodes.subList(1, NODES).forEach(SimNode::start);
    await("empty nodes do not join a restored one", () -> nodes.stream().allMatch(this::isGrown));
    for (SimNode node : nodes) {
      node.end(SimNode.End.POWER_CUT);
      write(nodes.get(node.id().value() % NODES), "a restored cluster needs node " + node.id());
      node.start();
      write(node, "node " + node.id() + " does not return to a restored cluster");
    }
    nodes.forEach(node -> node.end(SimNode.End.POWER_CUT));
    nodes.forEach(SimNode::start);
    nodes.forEach(node -> write(node, "a restored cluster does not start again"));
    await("the states of a restored cluster differ", this::areStatesEqual);

    BackupDownload backup = new BackupDownload(world.timeline(), nodes.get(NODES - 1), 0);
    await("the backup of a restored cluster fails", backup::isComplete);
    nodes.forEach(node -> node.end(SimNode.End.KILLED));
    world.eventCounts().count(EventCounts.Kind.RESTORED_CLUSTER_GROWN);
    return backup.entries();
  }

  private boolean isGrown(SimNode node) {
    Membership members = node.isServing() ? node.machine().membership() : null;
    return members != null && members.voters().size() == NODES;
  }

  private boolean areStatesEqual() {
    return nodes.stream().map(node -> node.machine().hash()).distinct().count() == 1;
  }

  private void write(SimNode node, String otherwise) {
    WriteProbe probe = new WriteProbe(clients, world.timeline(), node.id().value());
    probe.begin();
    await(otherwise, probe::isServed);
  }

  private void await(String otherwise, BooleanSupplier condition) {
    RecoveryPhase.await(world, LIMIT_NANOS, otherwise, condition);
  }

  private NodeEnvironment environment(NodeId id, SimDisk disk, SimNetwork network) {
    Launch launch = Launch.founder(id, NODES);
    return new NodeEnvironment(
        id,
        launch.joining(launch.founders().stream().map(Launch::firstAddress).toList()),
        world.timeline(),
        disk,
        network,
        world.tuning(),
        OfflineTools.ignoring(PortObserver.class),
        world.valuePlan(),
        ValueChecker.watching(
            id,
            disk,
            new ValueChecker.Dependencies(
                world.timeline(),
                world.violations(),
                world.eventCounts(),
                FormatLevel.NEWEST::number)),
        warning -> {});
  }
}

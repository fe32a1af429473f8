package raftkv.simulation;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Compares what the nodes say about their readiness with what a client sees (safety rule 2.6), in
 * the idle cluster at the end of a seed. The client reads from every node ten times a second,
 * during one of these faults:
 *
 * <ul>
 *   <li>Another program fills a follower's disk, and the cluster writes on. Its port has to close.
 *   <li>The disks of all voters but one stall three times. Then that one fails.
 *   <li>The disks of all voters stall. No port may close.
 * </ul>
 *
 * Throughout, no node whose reads have failed for 5 s is ready, and while a majority serves, some
 * voter's port is open within 5 s.
 */
final class ReadinessDrill {
  private static final long ALLOWED_NANOS = 5 * Timeline.SECOND;

  /** A node becomes ready by its own read, which may complete before the client's next one. */
  private static final long CONFIRM_NANOS = Timeline.SECOND;

  private static final long LIMIT_NANOS = 60 * Timeline.SECOND;
  private static final long STEP_NANOS = 100 * Timeline.MILLI;

  /** An fsync takes between half of this and all of it, which is enough to close a port. */
  private static final long STALL_NANOS = 12 * Timeline.SECOND;

  private static final int STALLS = 3;

  private final SimWorld world;
  private final RandomGenerator random;
  private final long startNanos;
  private final Map<NodeId, Long> lastReadNanos = new HashMap<>();
  private final Map<NodeId, Long> lastUnreadyNanos = new HashMap<>();
  private long lastOpenNanos;

  ReadinessDrill(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
    this.startNanos = now();
    this.lastOpenNanos = startNanos;
  }

  void run() {
    if (world.voters().size() < 3) {
      return;
    }
    awaitAllPorts();
    // Few seeds end with a replica, which matters only to the last fault.
    boolean hasReplica = world.nodes().size() > world.voters().size();
    switch (hasReplica ? 2 : (int) Xoshiro256.between(random, 0, 2)) {
      case 0 -> fillFollower();
      case 1 -> stallAllButOne();
      default -> stallAll();
    }
    RecoveryPhase.expectAll(world);
    awaitAllPorts();
  }

  private void fillFollower() {
    SimNode leader = world.node(world.checker().leader());
    SimNode full = votersBut(leader).get(0);
    full.disk().takeAllSpace();
    full.disk().faults().denyResources(LIMIT_NANOS);
    long end = now() + 3 * ALLOWED_NANOS;
    observeUntil(
        "the port of a node whose reads fail stays open",
        () -> {
          world.writeBurst().begin(leader.id(), 4, Timeline.MILLI);
          return !full.isClientPortOpen() || (now() > end && !hasFailedReads(full));
        });
    full.disk().faults().recover();
    full.disk().returnSpace();
  }

  private void stallAllButOne() {
    SimNode spared = world.node(world.checker().leader());
    List<SimNode> others = votersBut(spared);
    for (int i = 0; i < STALLS; i++) {
      awaitAllPorts();
      stall(others, STALL_NANOS);
      observeFor(STALL_NANOS / 2);
      observeUntil(
          "stalled disks do not return",
          () -> world.checker().haveApplied(ids(others), lastIndex()));
    }
    world.end(spared, SimNode.End.KILLED);
    observeFor(2 * ALLOWED_NANOS);
    world.start(spared);
  }

  private void stallAll() {
    stall(world.voters(), 2 * STALL_NANOS);
    long end = now() + STALL_NANOS - Timeline.SECOND;
    observeUntil(
        "time stands still",
        () -> {
          if (!world.voters().stream().allMatch(SimNode::isClientPortOpen)) {
            throw LivenessFailure.violated(world, "a stall of all voters closes a client port");
          }
          return now() > end;
        });
  }

  /** Stalls the fsync of one write. */
  private void stall(List<SimNode> nodes, long nanos) {
    nodes.forEach(node -> node.disk().faults().slowDown(nanos, Timeline.SECOND));
    world.writeBurst().begin(world.node(world.checker().leader()).id(), 1, 0);
  }

  private void awaitAllPorts() {
    observeUntil(
        "a client port does not open",
        () -> world.nodes().stream().allMatch(SimNode::isClientPortOpen));
  }

  private void observeFor(long nanos) {
    long end = now() + nanos;
    observeUntil("time stands still", () -> now() >= end);
  }

  private void observeUntil(String otherwise, BooleanSupplier condition) {
    long limit = now() + LIMIT_NANOS;
    while (!condition.getAsBoolean()) {
      if (now() > limit) {
        throw LivenessFailure.violated(world, otherwise);
      }
      world.nodes().stream().filter(SimNode::isServing).forEach(this::observe);
      checkPorts();
      world.runFor(STEP_NANOS);
    }
  }

  private void observe(SimNode node) {
    world.readProbe().read(node.id(), () -> lastReadNanos.put(node.id(), now()));
    Objects.requireNonNull(node.requests())
        .status(status -> {
          if (!status.isReady()) {
            lastUnreadyNanos.put(node.id(), now());
          } else if (hasFailedReads(node)
              && now() - lastUnreadyNanos.getOrDefault(node.id(), startNanos) > CONFIRM_NANOS
              && status.uptimeNanos() > ALLOWED_NANOS) {
            throw LivenessFailure.violated(
                world, "node " + node.id() + " is ready, but its reads fail");
          }
        });
  }

  private boolean hasFailedReads(SimNode node) {
    return nanosSinceRead(node) > ALLOWED_NANOS;
  }

  private long nanosSinceRead(SimNode node) {
    return now() - lastReadNanos.getOrDefault(node.id(), startNanos);
  }

  private void checkPorts() {
    List<SimNode> voters = world.voters();
    long serving = voters.stream().filter(node -> nanosSinceRead(node) < Timeline.SECOND).count();
    if (2 * serving <= voters.size() || voters.stream().anyMatch(SimNode::isClientPortOpen)) {
      lastOpenNanos = now();
    } else if (now() - lastOpenNanos > ALLOWED_NANOS) {
      throw LivenessFailure.violated(world, "a majority serves, but no voter's port is open");
    }
  }

  private List<SimNode> votersBut(SimNode excluded) {
    List<SimNode> others = new ArrayList<>(world.voters());
    others.remove(excluded);
    return others;
  }

  private static List<NodeId> ids(List<SimNode> nodes) {
    return nodes.stream().map(SimNode::id).toList();
  }

  private long lastIndex() {
    return world.checker().committed().lastIndex();
  }

  private long now() {
    return world.timeline().baseNanos();
  }
}

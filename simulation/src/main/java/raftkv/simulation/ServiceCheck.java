package raftkv.simulation;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import raftkv.raft.NodeId;
import raftkv.simulation.client.WriteProbe;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/** Checks that each node of a majority with intact data serves within a bounded time. */
final class ServiceCheck {
  private static final long LIMIT_NANOS = 20 * Timeline.SECOND;
  private static final long STEP_NANOS = 100 * Timeline.MILLI;

  private final SimWorld world;
  private final List<SimNode> nodes;
  private final SortedMap<NodeId, WriteProbe> probes = new TreeMap<>();

  /** The highest applied index of any node when all probes were answered. */
  private long target;

  ServiceCheck(SimWorld world, List<SimNode> nodes) {
    this.world = world;
    this.nodes = List.copyOf(nodes);
  }

  /** Waits until each node has answered a write and has caught up with the others. */
  void expect(String who) {
    expectUnless(() -> false, who);
  }

  /**
   * Likewise, but stops waiting if the excuse holds.
   *
   * @return false if it stopped because of the excuse
   */
  boolean expectUnless(BooleanSupplier excuse, String who) {
    for (SimNode node : nodes) {
      WriteProbe probe = new WriteProbe(world.clientNetwork(), world.timeline(), node.id().value());
      probes.put(node.id(), probe);
      probe.begin();
    }
    long limit = world.timeline().baseNanos() + LIMIT_NANOS;
    while (!isThere()) {
      if (excuse.getAsBoolean()) {
        return false;
      }
      if (world.timeline().baseNanos() > limit) {
        throw LivenessFailure.violated(world, who + " does not serve");
      }
      world.runFor(STEP_NANOS);
    }
    return true;
  }

  private boolean isThere() {
    // A node whose removal was committed meanwhile need not serve.
    probes.keySet().removeIf(node -> !world.checker().configuration().isMember(node));
    for (WriteProbe probe : probes.values()) {
      if (!probe.isServed()) {
        return false;
      }
    }
    if (target == 0) {
      target = world.checker().committed().lastIndex();
    }
    return world.checker().haveApplied(List.copyOf(probes.keySet()), target);
  }
}

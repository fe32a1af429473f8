package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.check.ObservedConfiguration;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;
import raftkv.simulation.trace.TraceEvent;

/**
 * Checks liveness after the faults. A random majority is repaired and has to serve within a bounded
 * time, while the other nodes stay broken. Then the others return, and their votes have to count
 * again.
 */
final class RecoveryPhase {
  private static final long RETURN_NANOS = 40 * Timeline.SECOND;

  /** A wiped node stores the whole log, and each of its small segments takes several fsyncs. */
  private static final long RETURN_FSYNCS = 200;

  /**
   * Nodes compare their states at every 1,024th entry, or when there are no writes. With a high
   * latency, 1,024 writes take minutes.
   */
  private static final long COMPARE_NANOS = 240 * Timeline.SECOND;

  private static final long BREAK_NANOS = 700 * Timeline.MILLI;
  private static final long STEP_NANOS = 100 * Timeline.MILLI;

  private final SimWorld world;
  private final RandomGenerator random;
  private final BrokenMinority minority;
  private final List<SimNode> healed = new ArrayList<>();
  private final List<SimNode> broken = new ArrayList<>();

  RecoveryPhase(SimWorld world, RandomGenerator random, BrokenMinority minority) {
    this.world = world;
    this.random = random;
    this.minority = minority;
  }

  void run() {
    chooseMajority();
    world.network().endSilence();
    breakTheRest();
    world.network().heal();
    world.network().faults().reset();
    world.clientNetwork().lossRate(0);
    healed.forEach(this::heal);
    world.timeline().after(BREAK_NANOS, this::breakLinks);
    List<SimNode> majority = new ArrayList<>(healed);
    majority.retainAll(world.voters());
    new ServiceCheck(world, majority).expect("the healed majority");
    minority.end();
    bringBackTheRest();
  }

  /** Restarts the other nodes, some with an empty volume. */
  private void bringBackTheRest() {
    broken.forEach(this::bringBack);
    world.timeline().after(BREAK_NANOS, this::breakLinks);
  }

  /** Waits until every member has caught up, counts, and has the right state. */
  static void expectAll(SimWorld world) {
    long index = world.checker().committed().lastIndex();
    List<NodeId> all = world.nodes().stream().map(SimNode::id).toList();
    await(
        world,
        RETURN_NANOS + RETURN_FSYNCS * world.slowness().forceNanos(),
        "a member that came back does not count",
        () ->
            world.checker().haveApplied(all, index)
                && all.stream().allMatch(world.checker()::isSettled));
    await(
        world,
        COMPARE_NANOS,
        "a wrong state is not found or not replaced",
        () -> all.stream().allMatch(world.checker()::isRight));
  }

  static void await(SimWorld world, long nanos, String otherwise, BooleanSupplier condition) {
    long limit = world.timeline().baseNanos() + nanos;
    while (!condition.getAsBoolean()) {
      if (world.timeline().baseNanos() > limit) {
        throw LivenessFailure.violated(world, otherwise);
      }
      world.runFor(STEP_NANOS);
    }
  }

  private void bringBack(SimNode node) {
    boolean goesOn = minority.isTalking() && node.isServing() && !node.isHung();
    if (node.isUp() && !goesOn) {
      world.end(node, SimNode.End.KILLED);
    }
    node.disk().faults().recover();
    node.disk().returnSpace();
    healed.add(node);
    if (Xoshiro256.between(random, 0, 1) == 0) {
      world.loseVolume(node);
    } else if (!goesOn) {
      world.startLater(node, 10 * Timeline.MILLI);
    }
  }

  /**
   * Chooses a majority of nodes whose data is intact. The last leader is left in the minority if
   * that keeps running and there are enough others.
   */
  private void chooseMajority() {
    List<SimNode> counting = new ArrayList<>(world.voters());
    counting.removeIf(world.budget()::isInDoubt);
    int needed = counting.size() - Math.max(0, world.budget().spare());
    if (minority.isTalking() && counting.size() > needed) {
      counting.removeIf(node -> node.id().value() == world.checker().leader());
    }
    while (healed.size() < needed) {
      healed.add(counting.remove((int) Xoshiro256.between(random, 0, counting.size() - 1)));
    }
    sortTheRest();
    long bits = 0;
    for (SimNode node : healed) {
      bits |= 1L << node.id().value();
    }
    world.trace().add(TraceEvent.FAULTS_END, 0, bits, 0, 0);
  }

  /** The other voters stay broken, as do learners in doubt. All other nodes are healed too. */
  private void sortTheRest() {
    ObservedConfiguration configuration = world.checker().configuration();
    for (SimNode node : world.nodes()) {
      boolean inDoubt = configuration.isMember(node.id()) && world.budget().isInDoubt(node);
      if (!healed.contains(node)) {
        (configuration.isVoter(node.id()) || inDoubt ? broken : healed).add(node);
      }
    }
  }

  /** Breaks all links, so that the nodes have to repeat the messages under way. */
  private void breakLinks() {
    for (SimNode from : healed) {
      for (SimNode to : healed) {
        world.network().breakLink(from.id().value(), to.id().value());
      }
    }
  }

  private void breakTheRest() {
    for (SimNode node : broken) {
      if (minority.isTalking()) {
        heal(node);
      }
      minority.begin(node);
    }
  }

  /**
   * Restarts the node if it hangs or is down, and otherwise half of the time. Not always, because a
   * restart could hide a node that makes no progress.
   */
  private void heal(SimNode node) {
    boolean stuck = !node.isServing() || node.isHung();
    node.disk().faults().recover();
    node.disk().returnSpace();
    if (stuck || Xoshiro256.between(random, 0, 1) == 0) {
      if (node.isUp()) {
        world.end(node, SimNode.End.KILLED);
      }
      world.startLater(node, 10 * Timeline.MILLI);
    }
  }
}

package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Flips a bit in the memory of one replica, which the cluster has to detect and repair. Half of the
 * time, one of three nodes is down. Then two states differ, and only the third node can decide
 * between them, once it has caught up. It needs a snapshot for that if its missing entries were
 * deleted.
 */
final class DivergedReplicas {
  private static final long LIMIT_NANOS = 10 * Timeline.SECOND;
  private static final long STEP_NANOS = 100 * Timeline.MILLI;

  private final SimWorld world;
  private final RandomGenerator random;

  DivergedReplicas(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void run() {
    List<SimNode> others = new ArrayList<>(world.voters());
    SimNode third = others.remove(draw(0, others.size() - 1));
    boolean isAway = draw(0, 1) == 0 && others.size() == 2 && SeedPlan.TWO_STATES_DIFFER;
    if (isAway) {
      world.end(third, SimNode.End.KILLED);
      world.runFor(draw(500, 2_500) * Timeline.MILLI);
      others.forEach(world::askForSnapshot);
      world.runFor(1_500 * Timeline.MILLI);
    }
    SimNode wrong = others.get(draw(0, others.size() - 1));
    world.flipMemory(wrong);
    long limit = world.timeline().baseNanos() + LIMIT_NANOS;
    while (world.checker().isRight(wrong.id()) && world.timeline().baseNanos() < limit) {
      world.runFor(STEP_NANOS);
    }
    world.runFor(draw(0, 2_500) * Timeline.MILLI);
    if (isAway) {
      bringBack(third);
    }
    new ServiceCheck(world, world.nodes()).expect("a majority with the right state");
    RecoveryPhase.expectAll(world);
  }

  private void bringBack(SimNode node) {
    if (draw(0, 1) == 0) {
      world.loseVolume(node);
    } else {
      world.start(node);
    }
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}

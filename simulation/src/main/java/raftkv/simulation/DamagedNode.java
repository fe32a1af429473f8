package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/**
 * Tests a cluster that needs a damaged node for its majority. One node is down while the others go
 * on and delete the log that their snapshots cover. Then a minority of the others is lost, and the
 * first node returns with flipped bits in its log. All its entries are committed, so the others'
 * logs or snapshots hold them (safety rule 6.2). The node has to restore its log and serve.
 */
final class DamagedNode {
  private final SimWorld world;
  private final RandomGenerator random;

  DamagedNode(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  void run() {
    List<SimNode> others = new ArrayList<>(world.voters());
    SimNode damaged = others.remove(draw(0, others.size() - 1));
    world.end(damaged, SimNode.End.KILLED);
    world.runFor(draw(500, 2_500) * Timeline.MILLI);
    if (draw(0, 3) > 0) {
      others.forEach(world::askForSnapshot);
      world.runFor(1_500 * Timeline.MILLI);
    }
    if (!world.checker().isAllCommitted(damaged.id())) {
      // Its last entries may be missing on the nodes that would be left.
      world.start(damaged);
      return;
    }
    List<SimNode> lost = new ArrayList<>();
    while (lost.size() < (world.voters().size() - 1) / 2) {
      lost.add(others.remove(draw(0, others.size() - 1)));
    }
    boolean comeBackEmpty = draw(0, 1) == 0;
    lost.forEach(comeBackEmpty ? world::loseVolume : node -> world.end(node, SimNode.End.KILLED));
    world.damage(damaged);
    others.add(damaged);
    boolean serves =
        new ServiceCheck(world, others)
            .expectUnless(
                () -> world.checker().hasLostHardState(damaged.id()),
                "a majority with node " + damaged.id() + ", damaged,");
    if (!comeBackEmpty) {
      lost.forEach(world::start);
    } else if (!serves) {
      // A node that has lost its newest vote may not vote, so the others need their volumes back.
      lost.forEach(world::remount);
    }
    RecoveryPhase.expectAll(world);
  }

  private int draw(int from, int to) {
    return (int) Xoshiro256.between(random, from, to);
  }
}

package raftkv.simulation;

import java.util.List;
import java.util.random.RandomGenerator;
import raftkv.raft.NodeId;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.net.Launch;

/**
 * How the cluster of a seed begins, and how large it can get.
 *
 * @param machines nodes 1 to this number can become members
 * @param founders nodes 1 to this number form the cluster
 * @param foundersJoin whether the founders also have {@code --join} (safety rule 13.24)
 */
record MemberPlan(int machines, int founders, boolean foundersJoin) {
  private static final int MACHINES = 7;

  static MemberPlan draw(RandomGenerator random, Scenario scenario, int nodes) {
    if (!scenario.changesMembers()) {
      return new MemberPlan(nodes, nodes, false);
    }
    int founders = Xoshiro256.between(random, 1, 5) == 1 ? 1 : nodes;
    return new MemberPlan(MACHINES, founders, Xoshiro256.between(random, 0, 1) == 0);
  }

  /** The options with which a machine is first started. */
  Launch launch(NodeId node) {
    if (node.value() > founders) {
      return Launch.joiner(Launch.firstAddress(node), false, false);
    }
    Launch launch = Launch.founder(node, founders);
    if (founders == 1 && machines > 1) {
      // It would refuse to grow without another address to ask.
      return launch.joining(List.of(launch.address(), Launch.firstAddress(new NodeId(2))));
    }
    return foundersJoin
        ? launch.joining(launch.founders().stream().map(Launch::firstAddress).toList())
        : launch;
  }
}

package raftkv.simulation;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import raftkv.raft.NodeId;
import raftkv.simulation.check.ClusterChecker;
import raftkv.simulation.node.SimNode;

/**
 * Keeps the faults within what the cluster has to survive: at most a minority of the voters may
 * have lost or damaged data. That must also hold for every configuration that the requested changes
 * can lead to, so learners count like voters, and voters that may be removed do not.
 */
final class FaultBudget {
  private final ClusterChecker checker;
  private final List<SimNode> machines;

  /** The nodes whose data was lost or damaged, and may not be repaired yet. */
  private final Set<NodeId> doubtful = new TreeSet<>();

  /** The nodes that an operator has taken away from their recorded address. */
  private final Set<NodeId> absent = new TreeSet<>();

  /** The nodes whose removal was requested, and may still be committed. */
  private final Set<NodeId> leaving = new TreeSet<>();

  FaultBudget(ClusterChecker checker, List<SimNode> machines) {
    this.checker = checker;
    this.machines = machines;
  }

  /** Whether the data of this member may be lost too. */
  boolean mayDoubt(SimNode node) {
    return spare() > 0 && checker.configuration().isMember(node.id()) && !isInDoubt(node);
  }

  /** How many more members may fail; negative while a dead voter is being removed. */
  int spare() {
    return (stayingVoters() - 1) / 2 - membersInDoubt();
  }

  /** Whether the voters that remain without this member outnumber those in doubt. */
  boolean mayRemove(SimNode node) {
    int voters = stayingVoters() - (checker.configuration().isVoter(node.id()) ? 1 : 0);
    return voters >= 1 && membersInDoubt() - (isInDoubt(node) ? 1 : 0) <= (voters - 1) / 2;
  }

  private int stayingVoters() {
    Set<NodeId> voters = checker.configuration().voters().keySet();
    return (int) voters.stream().filter(voter -> !leaving.contains(voter)).count();
  }

  private int membersInDoubt() {
    int count = 0;
    for (SimNode node : machines) {
      count += isInDoubt(node) && checker.configuration().isMember(node.id()) ? 1 : 0;
    }
    return count;
  }

  /** Whether the node's data was lost or damaged, and its votes do not count again yet. */
  boolean isInDoubt(SimNode node) {
    if (doubtful.contains(node.id()) && hasRecovered(node)) {
      doubtful.remove(node.id());
    }
    return doubtful.contains(node.id()) || absent.contains(node.id());
  }

  private boolean hasRecovered(SimNode node) {
    boolean honest = !node.disk().hasWriteFault() && checker.isRight(node.id()) && !node.willFlip();
    return honest
        && node.isServing()
        && checker.isSettled(node.id())
        && !checker.mayBeSuperseded(node.id())
        && !node.values().hasDamage();
  }

  void doubt(SimNode node) {
    doubtful.add(node.id());
  }

  /** A node that is not a member got an empty volume, so it has no promises to break. */
  void trust(SimNode node) {
    doubtful.remove(node.id());
  }

  void markAbsent(SimNode node) {
    absent.add(node.id());
  }

  void markLeaving(SimNode node) {
    leaving.add(node.id());
  }

  /** The operator's work on the node is over. */
  void release(SimNode node) {
    absent.remove(node.id());
    leaving.remove(node.id());
  }
}

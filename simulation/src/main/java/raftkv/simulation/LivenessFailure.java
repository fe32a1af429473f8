package raftkv.simulation;

import java.util.Locale;
import java.util.TreeMap;
import raftkv.node.contract.Condition;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.simulation.disk.SimDisk;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.node.SimNode;
import raftkv.simulation.time.Timeline;

/** Reports a cluster that does not serve, with the status of each node. */
final class LivenessFailure {
  private static final long ANSWER_NANOS = 200 * Timeline.MILLI;

  private LivenessFailure() {}

  /** Records and throws the violation. */
  static Violation violated(SimWorld world, String what) {
    return violated(world, "liveness", what);
  }

  static Violation violated(SimWorld world, String checker, String what) {
    TreeMap<NodeId, String> waiting = new TreeMap<>();
    for (SimNode node : world.nodes()) {
      Requests requests = node.requests();
      NodeFailure exit = node.exit();
      String down = exit == null ? "is down" : "has exited: " + exit.sentence();
      waiting.put(node.id(), node.isUp() ? "does not answer" : down);
      if (requests != null) {
        requests.status(status -> waiting.put(node.id(), sentence(status) + diskUse(node, status)));
      }
    }
    world.runFor(ANSWER_NANOS);
    StringBuilder text = new StringBuilder(what + "; " + world.checker().configuration());
    waiting.forEach((node, words) -> text.append("; node ").append(node).append(' ').append(words));
    return world.violations().violated(checker, text.toString());
  }

  private static String diskUse(SimNode node, NodeStatus status) {
    SimDisk disk = node.disk();
    String use = ", disk " + (disk.usedBytes() >> 10) + " of " + (disk.capacityBytes() >> 10);
    boolean full = status.condition().kind() == Condition.Kind.DISK_FULL;
    return use + " KiB" + (full ? ", " + node.diskBudget() : "");
  }

  private static String sentence(NodeStatus status) {
    NodeView raft = status.raft();
    String condition = status.condition().isHealthy() ? "serves" : status.condition().text();
    return String.format(
        Locale.ROOT,
        "(%s in term %d, leader %s, log %d..%d, committed %d%s): %s",
        raft.role().name().toLowerCase(Locale.ROOT),
        raft.term(),
        raft.leader() == null ? "unknown" : raft.leader(),
        raft.firstIndex(),
        raft.lastIndex(),
        raft.commitIndex(),
        raft.counts() ? "" : ", does not count",
        condition);
  }
}

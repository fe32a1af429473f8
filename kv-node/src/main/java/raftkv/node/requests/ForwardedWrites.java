package raftkv.node.requests;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import raftkv.ports.Budget;
import raftkv.raft.Check;
import raftkv.raft.NodeId;

/** Writes forwarded to other nodes, limited per node. */
final class ForwardedWrites {
  /** The writes under way and their targets, in the order of sending. */
  private final Map<WriteCall, NodeId> targets = new LinkedHashMap<>();

  private final TreeMap<NodeId, Budget> budgets = new TreeMap<>();

  boolean hasRoomFor(WriteCall call, NodeId target) {
    return budget(target).hasRoom(call.command().length());
  }

  void add(WriteCall call, NodeId target) {
    Check.that(
        budget(target).begin(call.command().length()),
        "the target's budget has space for the write");
    targets.put(call, target);
  }

  void remove(WriteCall call) {
    NodeId target = targets.remove(call);
    if (target != null) {
      budget(target).end(call.command().length());
    }
  }

  private Budget budget(NodeId target) {
    return budgets.computeIfAbsent(target, any -> Budget.ofForwards());
  }

  /** A copy of the writes under way. */
  List<WriteCall> calls() {
    return List.copyOf(targets.keySet());
  }
}

package raftkv.peers;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.ports.Probe;
import raftkv.raft.NodeId;

/**
 * Finds the members that run elsewhere than at their recorded address (safety rule 13.11). A link
 * to another address proves nothing, because a machine may have several, so the recorded one is
 * probed. Owned by the loop.
 */
final class MovedMembers {
  /** An address is probed again after this many checks. */
  private static final int CHECKS_PER_PROBE = 5;

  private final LinkContext context;
  private final MemberClient calls;
  private final Function<NodeId, @Nullable Remote> links;

  /** The recorded address at which each member was last missed. */
  private final Map<NodeId, NodeAddress> missedAt = new TreeMap<>();

  private long checks;

  MovedMembers(LinkContext context, MemberClient calls, Function<NodeId, @Nullable Remote> links) {
    this.context = context;
    this.calls = calls;
    this.links = links;
  }

  /** Called once per ping interval. */
  void check() {
    if (++checks % CHECKS_PER_PROBE != 0) {
      return;
    }
    missedAt.keySet().removeIf(node -> elsewhere(node) == null);
    for (NodeId node : context.members().ids()) {
      NodeAddress recorded = context.members().recordedAddress(node);
      if (recorded != null && elsewhere(node) != null) {
        calls.probe(
            recorded,
            probe -> missedAt.compute(node, (id, old) -> isMember(id, probe) ? null : recorded));
      }
    }
  }

  /** Whether a probe has found that node of this cluster, with or without its data. */
  boolean isMember(NodeId node, Probe probe) {
    return probe instanceof Probe.Answered found
        && found.node().equals(node)
        && context.handshake().clusterRefusal(node.value(), found.clusterId()) == null;
  }

  /** Where the member runs, if it is not found at its recorded address; else null. */
  @Nullable NodeAddress movedTo(NodeId node) {
    NodeAddress missed = missedAt.get(node);
    return missed != null && missed.equals(context.members().recordedAddress(node))
        ? elsewhere(node)
        : null;
  }

  /** Where the member is reached, unless that is its recorded address. */
  private @Nullable NodeAddress elsewhere(NodeId node) {
    NodeAddress recorded = context.members().recordedAddress(node);
    Remote linked = links.apply(node);
    List<NodeAddress> reached = linked == null ? List.of() : linked.addresses();
    if (node.equals(context.settings().self())) {
      reached = context.addresses().ownReached();
    }
    return recorded == null || reached.isEmpty() || reached.contains(recorded)
        ? null
        : reached.get(0);
  }
}

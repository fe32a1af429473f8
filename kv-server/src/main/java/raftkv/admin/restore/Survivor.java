package raftkv.admin.restore;

import java.util.List;
import java.util.stream.Collectors;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * The node whose data directory is restored, and the cluster that it belonged to. The operator has
 * to check that it was the right one, and to retire the old members (safety rule 13.13).
 *
 * @param membership as of the last restored entry
 * @param restoredIndex the index of that entry
 */
record Survivor(NodeId node, Membership membership, LogEnd end, long restoredIndex) {
  /** The lines for the operator. */
  List<String> report() {
    String learners =
        membership.learners().isEmpty() ? "" : "; learners " + list(membership.learners());
    return List.of(
        "source: node " + node + " of cluster " + membership.clusterId(),
        "members at index " + restoredIndex + ": voters " + list(membership.voters()) + learners,
        "last entry: term "
            + end.last().term()
            + (", index " + end.last().index())
            + ("; entries not known to be committed: " + end.uncommitted())
            + (", kept: " + keptUncommitted()),
        "warning: writes after index "
            + restoredIndex
            + " are lost; restore from the survivor with the highest last term, then index",
        "warning: never start a member of the old cluster from its old directory again");
  }

  private long keptUncommitted() {
    return Math.max(0, restoredIndex - (end.last().index() - end.uncommitted()));
  }

  private static String list(List<NodeId> nodes) {
    return nodes.stream().map(NodeId::toString).collect(Collectors.joining(", "));
  }
}

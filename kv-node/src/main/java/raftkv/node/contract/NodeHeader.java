package raftkv.node.contract;

import org.jspecify.annotations.Nullable;
import raftkv.raft.ClusterId;
import raftkv.raft.NodeId;

/**
 * The node that answers, and the state from which it answers.
 *
 * @param clusterId null until the cluster has formed
 * @param leader the leader as far as this node knows, or null
 * @param configurationIndex of the newest committed configuration; 0 before the first change
 * @param leaderAddress the leader's address in the configuration; empty if there is no leader, and
 *     before the first change, when the addresses from this node's options apply
 */
public record NodeHeader(
    @Nullable ClusterId clusterId,
    NodeId node,
    long term,
    long appliedIndex,
    @Nullable NodeId leader,
    long configurationIndex,
    String leaderAddress) {

  /** The header of a cluster that has only ever had its founders. */
  public NodeHeader(
      @Nullable ClusterId clusterId,
      NodeId node,
      long term,
      long appliedIndex,
      @Nullable NodeId leader) {
    this(clusterId, node, term, appliedIndex, leader, 0, "");
  }
}

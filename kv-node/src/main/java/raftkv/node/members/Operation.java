package raftkv.node.members;

import org.jspecify.annotations.Nullable;
import raftkv.node.contract.MemberRequest;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/** A request that only the leader can serve. */
sealed interface Operation {
  /** Requests the leader's view. */
  record ListMembers() implements Operation {}

  /** An operator's {@link MemberRequest}. */
  record Change(MemberRequest.Change change, long expectedIndex) implements Operation {}

  /** An operator's request for another leader; {@link TransferRouter} serves it. */
  record Transfer(@Nullable NodeId target) implements Operation {}

  /**
   * A node's request to become a member (safety rule 13.15).
   *
   * @param incarnation identifies the sender when the leader probes an address
   */
  record Join(
      NodeId node,
      String address,
      boolean replica,
      boolean replace,
      Incarnation incarnation,
      long heapBytes)
      implements Operation {}
}

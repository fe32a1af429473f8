package raftkv.raft;

/** A change of one member, for {@link RaftNode#changeMembers}. Addresses are {@code host:port}. */
public sealed interface MemberChange {
  /** The member that the change concerns. */
  NodeId node();

  /**
   * Adds a learner. Unless it is a replica, the leader promotes it once it has caught up.
   *
   * @param byOperator false if the node itself asks to join; it then cannot reuse a removed id, and
   *     is content with whatever role it already has (safety rule 13.15)
   */
  record Add(NodeId node, String address, boolean replica, boolean byOperator)
      implements MemberChange {
    /** An operator's request. */
    public Add(NodeId node, String address, boolean replica) {
      this(node, address, replica, true);
    }
  }

  /** Removes a voter or a learner. */
  record Remove(NodeId node) implements MemberChange {}

  /**
   * Gives the id of a member that no longer responds to a new address (safety rule 13.8). The
   * caller must have found a node with that id there.
   */
  record Replace(NodeId node, String address) implements MemberChange {}

  /** Changes a member's address, even while the member runs. */
  record Update(NodeId node, String address) implements MemberChange {}

  /** Clears a replica's flag. The ADMIT entry that makes it a voter follows by itself. */
  record Promote(NodeId node) implements MemberChange {}
}

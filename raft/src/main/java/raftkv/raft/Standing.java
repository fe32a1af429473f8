package raftkv.raft;

import org.jspecify.annotations.Nullable;

/** What a node is to its cluster, by the latest membership in a log. */
public enum Standing {
  /** Its votes and acknowledgements count. */
  VOTER,
  /** A voter that lost its data and awaits readmission (safety rule 5.4). */
  WIPED,
  /** A member that is promoted once it has caught up. */
  LEARNER,
  /** A member that stays a learner (safety rule 13.18). */
  REPLICA,
  /** The log does not mention the node yet: its cluster is forming, or it is catching up. */
  JOINING,
  /** It was removed (safety rule 13.10). */
  REMOVED,
  /**
   * Its id was removed, but its present data never belonged to a voter, so the removal may concern
   * an earlier holder of the id. A removed node also has this standing after a restart.
   */
  SUSPENDED;

  /** Whether the node must send its clients elsewhere (safety rule 13.17). */
  public boolean isExcluded() {
    return this == REMOVED || this == SUSPENDED;
  }

  /**
   * The standing of a member.
   *
   * @param identity what the member last said about itself; null if it has not been heard
   */
  public static Standing ofMember(
      Membership membership, NodeId member, @Nullable VoterIdentity identity) {
    if (!membership.isVoter(member)) {
      return membership.isReplica(member) ? REPLICA : LEARNER;
    }
    return identity == null || membership.counts(member, identity) ? VOTER : WIPED;
  }
}

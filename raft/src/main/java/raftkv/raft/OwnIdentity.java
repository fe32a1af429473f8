package raftkv.raft;

/**
 * What the log says about this node itself, and what follows for its hard state. The node may have
 * been admitted (safety rule 5.4) or removed (safety rule 13.10), or this is an older volume of the
 * node that was mounted again (safety rule 5.1).
 *
 * <p>Only committed entries change the hard state. An ADMIT that is cut from the log changes
 * nothing.
 */
final class OwnIdentity {
  private final NodeId self;
  private final VotingRules votingRules;

  /** Whether a committed entry has named this incarnation, as far as this run knows. */
  private boolean wasNamed;

  /** Whether this run has given up an incarnation because it was removed. */
  private boolean wasRemoved;

  /** The highest index at which a peer has said that this id was removed, or 0. */
  private long reportedRemoval;

  OwnIdentity(NodeId self, VotingRules votingRules) {
    this.self = self;
    this.votingRules = votingRules;
  }

  /** Checks the log again. Called whenever the commit index has risen. */
  void review(HardState own, long commitIndex) {
    wasNamed = wasNamed || votingRules.namesUpTo(commitIndex, self, own.incarnation());
  }

  /**
   * Whether this node is admitted from now on. An ADMIT of its incarnation must be committed and
   * durable here, or be covered by a snapshot, and no later entry may name another incarnation.
   */
  boolean isAdmittedNow(HardState own, long commitIndex, long durableIndex) {
    Membership membership = votingRules.membership();
    Membership.Named named = membership == null ? null : membership.named(self);
    return !own.admitted()
        && named != null
        && named.byAdmission()
        && named.incarnation().equals(own.incarnation())
        && votingRules.lastNaming(self) <= Math.min(commitIndex, durableIndex);
  }

  /**
   * Whether the log once named this incarnation and no longer does: it names another one, or has
   * removed the node. Another holder of the id may have promised things that this volume does not
   * know, so this incarnation must never count again.
   *
   * <p>The new incarnation of a blank disk was never named. It keeps its identity and waits for its
   * ADMIT, even if it replays the removal of an earlier holder of its id.
   */
  boolean isSuperseded(HardState own, long commitIndex) {
    Membership committed = votingRules.membershipAt(commitIndex);
    return committed != null
        && !committed.names(self, own.incarnation())
        && (wasNamed || own.admitted())
        && !votingRules.namesAfter(commitIndex, self, own.incarnation());
  }

  /**
   * Starts again for a new incarnation, which nothing has named yet.
   *
   * @param removed whether a removal ended the old one
   */
  void forget(boolean removed) {
    wasNamed = false;
    wasRemoved = removed;
  }

  void onRemovalReported(long index) {
    reportedRemoval = Math.max(reportedRemoval, index);
  }

  /**
   * The index at which this id was removed, or 0. A peer's report holds only until the log has a
   * CONFIG entry at or after that index: the peer may not know that the id was added again.
   */
  long removedAt() {
    Membership membership = votingRules.membership();
    if (membership == null || reportedRemoval > membership.configurationIndex()) {
      return reportedRemoval;
    }
    return membership.removedAt(self);
  }

  Standing standing(VoterIdentity identity) {
    if (removedAt() > 0) {
      return wasRemoved || wasNamed ? Standing.REMOVED : Standing.SUSPENDED;
    }
    Membership membership = votingRules.membership();
    return membership == null || !membership.isMember(self)
        ? Standing.JOINING
        : Standing.ofMember(membership, self, identity);
  }
}

package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * One event that may happen next in an exploration, at one node.
 *
 * @param envelope the message that arrives, or null
 * @param change the change of members that is requested, or null
 * @param spends the bound that the event uses up, or null
 */
record ExploreStep(
    What what,
    NodeId node,
    @Nullable Envelope envelope,
    @Nullable MemberChange change,
    ExploreBounds.@Nullable Kind spends) {
  enum What {
    DELIVER,
    DELIVER_AND_KEEP,
    PERSIST,
    CAMPAIGN,
    PROPOSE,
    HEARTBEAT,
    READ,
    CHANGE,
    CRASH,
    WIPE,
    REMOUNT
  }

  static ExploreStep of(What what, NodeId node, ExploreBounds.@Nullable Kind spends) {
    return new ExploreStep(what, node, null, null, spends);
  }

  @Override
  public String toString() {
    if (envelope != null) {
      return what + " " + Notation.message(envelope);
    }
    return what + " " + node + (change == null ? "" : " " + change);
  }
}

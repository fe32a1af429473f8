package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that an operator may want to read in the log. A notice has only facts; the caller words
 * them.
 */
public sealed interface Notice {
  /**
   * No message came from the leader for that time, so a pre-vote begins.
   *
   * @param leader the silent leader, or null if none was known
   */
  record ElectionTimeout(@Nullable NodeId leader, long silenceNanos, long timeoutNanos)
      implements Notice {}

  /** The connection to the leader broke, so a pre-vote begins before the timeout. */
  record LeaderLinkLost(NodeId leader, long silenceNanos, long timeoutNanos) implements Notice {}

  /** A pre-vote began. */
  record BecamePreCandidate(long prospectiveTerm) implements Notice {}

  /** An election began. */
  record BecameCandidate(long term, boolean transfer) implements Notice {}

  /** This node won the election of that term, with the votes of these nodes and its own. */
  record BecameLeader(long term, List<NodeId> votes) implements Notice {}

  /** This node follows that leader from now on. */
  record FollowsLeader(long term, NodeId leader) implements Notice {}

  /** This node, a leader or candidate, steps down because that node sent a higher term. */
  record SteppedDown(long term, NodeId seenFrom) implements Notice {}

  /** This leader steps down because no majority has answered for that time. */
  record QuorumLost(long term, long silenceNanos) implements Notice {}

  /** This node voted for that candidate. */
  record VoteGranted(long term, NodeId candidate) implements Notice {}

  /** The log was cut from that index on, because it conflicts with the leader's. */
  record LogTruncated(long fromIndex, long lastIndexBefore) implements Notice {}

  /** A new cluster cannot form yet, because these members have not answered. */
  record WaitingForMembers(List<NodeId> missing) implements Notice {}

  /** This node does not count, because the log names another incarnation of it. It follows. */
  record DoesNotCount(Incarnation own) implements Notice {}

  /** This node counts, because the log names its incarnation. */
  record Counts(Incarnation own) implements Notice {}

  /**
   * This node runs on an older volume, and the log has named another incarnation since. The node
   * goes on under a new one (safety rule 5.1).
   */
  record Superseded(Incarnation old, Incarnation drawn) implements Notice {}

  /**
   * The committed entry at that index has removed this node, which gives up its incarnation (safety
   * rule 13.10).
   */
  record Removed(long index) implements Notice {}

  /** This leader appends an entry that lets that incarnation of a node count (safety rule 5.4). */
  record Admitting(NodeId node, Incarnation incarnation) implements Notice {}

  /**
   * That follower of this leader lacks entries that it has acknowledged (safety rule 5.11).
   *
   * @param acknowledged the last entry that it had acknowledged
   * @param distrusted whether it no longer counts until it is readmitted under a new incarnation
   */
  record EntriesLost(NodeId node, long acknowledged, boolean distrusted) implements Notice {}

  /**
   * The members that still have their data are no majority (safety rule 5.6). No leader will ever
   * be elected.
   *
   * @param lost the members that do not count, as far as this node knows
   */
  record MajorityLost(List<NodeId> lost) implements Notice {}

  /** The cluster's first entry is committed. */
  record ClusterFormed(ClusterId clusterId) implements Notice {}

  /** This leader hands its leadership to that node. */
  record TransferStarted(NodeId target) implements Notice {}

  /** The target has the whole log, and was asked to campaign. */
  record TransferSent(NodeId target) implements Notice {}

  /** The target did not take over in time, so this leader goes on. */
  record TransferFailed(NodeId target) implements Notice {}
}

package raftkv.raft;

import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Notices when a majority of the voters has lost its data (safety rule 5.6). Then no leader can
 * ever be elected, and an operator has to be told.
 *
 * <p>The evidence is what this node has heard since there was a leader. A member does not count if
 * it answers with an incarnation that the log does not name. It does not count either if it behaves
 * like a node with an empty log although a cluster exists. The evidence must hold for several
 * timeouts, because a new cluster whose first leader has crashed looks the same for a moment.
 */
final class MajorityWatch {
  private static final int MIN_TIMEOUTS = 4;

  private final RaftNode node;
  private final SortedSet<NodeId> lost = new TreeSet<>();
  private boolean clusterWasSeen;
  private int timeouts;

  MajorityWatch(RaftNode node) {
    this.node = node;
  }

  /** Forgets the evidence, because there is a leader. */
  void onLeader() {
    lost.clear();
    clusterWasSeen = false;
    timeouts = 0;
  }

  /**
   * A peer asked for a vote or pre-vote. One that has a log and campaigns counts by its own log.
   */
  void onAsked(NodeId from, LogPosition last) {
    if (last.isZero()) {
      lost.add(from);
    } else {
      lost.remove(from);
      clusterWasSeen = true;
    }
  }

  /** A peer answered with that identity. One that says it is admitted may count by a longer log. */
  void onAnswer(NodeId from, VoterIdentity identity) {
    VotingRules votingRules = node.stable().votingRules();
    if (votingRules.membership() == null) {
      return;
    }
    if (votingRules.counts(from, identity) || identity.admitted()) {
      lost.remove(from);
    } else {
      lost.add(from);
    }
  }

  /**
   * A peer answered a pre-vote of this node, whose log is empty. Only a node without data grants
   * it. A refusal does not prove that a cluster exists: a founder also refuses while it waits to
   * hear from its join addresses (safety rule 13.6).
   */
  void onAnswerToBlank(NodeId from, RaftMessage.PreVoteReply reply) {
    if (reply.granted()) {
      lost.add(from);
    } else if (reply.leader() == null) {
      lost.remove(from);
    }
  }

  /**
   * An election timeout without a leader has passed. Reports a lost majority if the evidence holds.
   */
  void onTimeout() {
    timeouts = isMajorityLost() ? timeouts + 1 : 0;
    if (isHopeless()) {
      node.notice(new Notice.MajorityLost(List.copyOf(notCounting())));
    }
  }

  /** Whether the evidence has held for long enough. */
  boolean isHopeless() {
    return timeouts >= MIN_TIMEOUTS;
  }

  private boolean isMajorityLost() {
    VotingRules votingRules = node.stable().votingRules();
    int voters = votingRules.voters().size();
    boolean clusterExists = votingRules.membership() != null || clusterWasSeen;
    return clusterExists && voters > 0 && voters - notCounting().size() < Quorum.majorityOf(voters);
  }

  /** The voters that do not count. */
  private SortedSet<NodeId> notCounting() {
    SortedSet<NodeId> all = new TreeSet<>(lost);
    if (!node.stable().selfCounts()) {
      all.add(node.self());
    }
    all.retainAll(node.stable().votingRules().voters());
    return all;
  }
}

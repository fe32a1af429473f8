package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tries to become the leader. In the phase PRE_VOTE it asks whether it would be elected (thesis
 * §9.6). In the phase VOTE it asks for votes in a new term (Raft §5.2).
 *
 * <p>Each heartbeat interval it asks those again that have not granted. Messages get lost, and a
 * node that refused because it heard the leader may not hear it any more.
 *
 * <p>Votes may take longer than a timeout, because of distance or a slow disk. They still count
 * while this node asks for the pre-votes of the next term, whose answers arrive after them.
 */
final class Candidate extends Role {
  enum Phase {
    PRE_VOTE,
    VOTE
  }

  private final Phase phase;
  private final boolean transfer;
  private final ElectionTimer timer;
  private final SortedMap<NodeId, VoterIdentity> grants = new TreeMap<>();

  /** In the phase PRE_VOTE: the votes of this term, if this node has campaigned in it. */
  private final SortedMap<NodeId, VoterIdentity> openVotes = new TreeMap<>();

  private final SortedSet<NodeId> refusals = new TreeSet<>();
  private final SortedSet<NodeId> toAsk = new TreeSet<>();
  private long askAgainNanos;

  Candidate(RaftNode node, Phase phase, boolean transfer, ElectionTimer timer) {
    super(node);
    this.phase = phase;
    this.transfer = transfer;
    this.timer = timer;
    restartTimer();
    askOpenOnes();
  }

  /** Continues to count the votes of this term, which the previous role has asked for. */
  void keepVotesOf(Candidate before) {
    openVotes.putAll(before.phase == Phase.VOTE ? before.grants : before.openVotes);
  }

  private void restartTimer() {
    if (phase == Phase.VOTE) {
      timer.restartForVote(node.now());
    } else {
      timer.restart(node.now());
    }
  }

  private void askOpenOnes() {
    refusals.clear();
    toAsk.addAll(missingGrants());
    askAgainNanos = node.now() + node.config().elections().heartbeatNanos();
  }

  /** The other voters that have not granted. Learners are never asked. */
  private List<NodeId> missingGrants() {
    List<NodeId> missing = new ArrayList<>(voters());
    missing.removeIf(voter -> voter.equals(node.self()) || grants.containsKey(voter));
    return missing;
  }

  private List<NodeId> voters() {
    return node.stable().votingRules().voters();
  }

  Phase phase() {
    return phase;
  }

  @Override
  NodeView.RoleName name() {
    return phase == Phase.PRE_VOTE ? NodeView.RoleName.PRE_CANDIDATE : NodeView.RoleName.CANDIDATE;
  }

  @Override
  @Nullable NodeId leader() {
    return null;
  }

  @Override
  boolean isSticky() {
    return false;
  }

  @Override
  long awaitedLatenessNanos() {
    return 0;
  }

  @Override
  long nextDeadlineNanos() {
    return Math.min(timer.deadlineNanos(), askAgainNanos);
  }

  @Override
  void expireTimers() {
    if (timer.hasExpired(node.now()) && isOwnVoteUnderWay()) {
      restartTimer();
    } else if (timer.hasExpired(node.now())) {
      node.majority().onTimeout();
      reportMissing();
      node.notice(new Notice.ElectionTimeout(null, timer.timeoutNanos(), timer.timeoutNanos()));
      node.becomePreCandidate();
    } else if (node.now() >= askAgainNanos) {
      askOpenOnes();
    }
  }

  /**
   * Whether this node's vote for itself is still being written. No new election begins meanwhile:
   * it would have to write another vote, and on a disk slower than the timeout that would never
   * end.
   */
  private boolean isOwnVoteUnderWay() {
    return phase == Phase.VOTE && !node.stable().isHardStateDurable();
  }

  private void reportMissing() {
    if (!node.log().last().isZero() || node.majority().isHopeless()) {
      return;
    }
    node.notice(new Notice.WaitingForMembers(missingGrants()));
  }

  /** Counts this node's own grant: a pre-vote at once, a vote when it is durable. */
  void grantOwn() {
    grants.put(node.self(), node.stable().identity());
    maybeAdvance();
  }

  @Override
  void onPreVoteReply(NodeId from, RaftMessage.PreVoteReply reply) {
    if (phase == Phase.PRE_VOTE && reply.prospectiveTerm() == node.term() + 1) {
      if (node.log().last().isZero()) {
        node.majority().onAnswerToBlank(from, reply);
      }
      answered(from, reply.granted(), reply.identity());
    }
  }

  @Override
  void onRequestVoteReply(NodeId from, RaftMessage.RequestVoteReply reply) {
    if (phase == Phase.VOTE) {
      answered(from, reply.granted(), reply.identity());
    } else if (reply.granted() && openVotes.containsKey(node.self()) && voters().contains(from)) {
      openVotes.put(from, reply.identity());
      if (node.stable().votingRules().elects(openVotes, node.log().last())) {
        node.becomeLeader(openVotes);
      }
    }
  }

  private void answered(NodeId from, boolean granted, VoterIdentity identity) {
    if (!voters().contains(from)) {
      return;
    }
    toAsk.remove(from);
    if (granted) {
      refusals.remove(from);
      grants.put(from, identity);
      maybeAdvance();
    } else if (!grants.containsKey(from)) {
      refusals.add(from);
      maybeGiveUp();
    }
  }

  /**
   * Called when this node refused a pre-vote. If the asker had refused this node before, it is
   * asked again: it hears no leader any more, and may grant now.
   */
  void onRefused(NodeId asker) {
    if (phase == Phase.PRE_VOTE && refusals.remove(asker)) {
      toAsk.add(asker);
    }
  }

  private void maybeAdvance() {
    boolean skipsPreVote = phase == Phase.PRE_VOTE && !node.config().elections().preVote();
    if (!skipsPreVote && !node.stable().votingRules().elects(grants, node.log().last())) {
      return;
    }
    if (phase == Phase.PRE_VOTE) {
      node.becomeCandidate(false);
    } else if (grants.containsKey(node.self())) {
      node.becomeLeader(grants);
    }
  }

  /**
   * Ends a pre-vote that a majority refuses. This node stays in its term and waits for the normal
   * timeout.
   */
  private void maybeGiveUp() {
    int voters = voters().size();
    if (phase == Phase.PRE_VOTE && refusals.size() > voters - Quorum.majorityOf(voters)) {
      reportMissing();
      node.becomeFollower(null);
    }
  }

  @Override
  void onPersisted() {
    if (phase == Phase.VOTE
        && node.stable().isHardStateDurable()
        && !grants.containsKey(node.self())) {
      restartTimer();
      grantOwn();
    }
  }

  @Override
  void onAppendEntriesReply(NodeId from, RaftMessage.AppendEntriesReply reply) {
    // This node does not lead any more.
  }

  @Override
  void onTimeoutNow(NodeId from, RaftMessage.TimeoutNow message) {
    // This node does not follow that leader any more.
  }

  @Override
  void onReadIndex(NodeId from, RaftMessage.ReadIndex message) {
    node.owed().refuseQuestion(from, message.question());
  }

  @Override
  void onReadIndexReply(NodeId from, RaftMessage.ReadIndexReply reply) {
    // The reads of that question were abandoned when this node stopped following.
  }

  @Override
  void onLinkLost(NodeId peer) {
    // The peer is asked again each heartbeat interval.
  }

  @Override
  void onApplied() {
    // A candidate does not use the applied index.
  }

  @Override
  ProposeResult propose(Bytes command, DiskSpace space) {
    return new ProposeResult.NotLeader(node.leaderHint());
  }

  @Override
  ReadResult confirmRead(long readId) {
    return new ReadResult.NoLeader();
  }

  @Override
  TransferResult transferTo(@Nullable NodeId target) {
    return new TransferResult.NotLeader(node.leaderHint());
  }

  @Override
  void onEnd() {
    // No read waits in a candidate.
  }

  /**
   * Asks for votes only when this node's own vote is durable, and with it the log that the request
   * describes (safety rule 1.1).
   */
  @Override
  void emit(ReadyBuilder ready) {
    if (isOwnVoteUnderWay()) {
      return;
    }
    LogPosition last = node.log().last();
    for (NodeId peer : toAsk) {
      ready.send(
          peer,
          phase == Phase.PRE_VOTE
              ? new RaftMessage.PreVote(node.term() + 1, last)
              : new RaftMessage.RequestVote(last, transfer));
    }
    toAsk.clear();
  }
}

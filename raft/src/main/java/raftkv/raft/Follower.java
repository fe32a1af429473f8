package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Follows the leader of its term, if it knows one. Its reply to appends is not queued but computed
 * from the current state: what is matched, what is durable, the newest round, and whether the
 * newest append was refused.
 */
final class Follower extends Role {
  private static final int MAX_SKIPPED_TIMEOUTS = 4;

  private final @Nullable NodeId leader;

  /** When the leader was last heard. Meaningless without a leader. */
  private long heardNanos;

  /** How late the leader's loop runs, as it last reported. */
  private long leaderLatenessNanos;

  private boolean leaderLinkLost;

  /** Whether the leader has asked for a pre-vote since its last append, and so leads no more. */
  private boolean leaderResigned;

  private final ElectionTimer timer;

  /** Up to this index the log is known to equal the leader's (safety rule 1.3). */
  private long matched;

  /** Entries up to this index are durable on the leader, which is a majority with this node. */
  private long offer;

  private long round;
  private RaftMessage.@Nullable Rejection rejection;
  private boolean replyOwed;
  private long ackedIndex;

  /** The identity in this node's last answer, or null. */
  private @Nullable VoterIdentity saidIdentity;

  private final ReadQuestions questions;
  private long askedNanos;

  /** Whether the next Ready repeats the last question, which may have been lost. */
  private boolean askOwed;

  private Freshness freshness;
  private int skippedTimeouts;

  /** Whether this node's vote is still being written. Its timeout begins after that. */
  private boolean isVoting;

  Follower(RaftNode node, @Nullable NodeId leader, ElectionTimer timer, ReadQuestions questions) {
    super(node);
    this.questions = questions;
    this.leader = leader;
    this.timer = timer;
    this.heardNanos = node.now();
    // An entry of this term came from this term's leader, and may have been committed here.
    LogPosition last = node.log().last();
    this.matched = last.term() == node.term() ? last.index() : node.commitIndex();
    this.freshness = new Freshness(node.log(), node.term());
  }

  @Override
  NodeView.RoleName name() {
    return NodeView.RoleName.FOLLOWER;
  }

  @Override
  @Nullable NodeId leader() {
    return leader;
  }

  @Override
  boolean isSticky() {
    return leader != null
        && !leaderLinkLost
        && node.now() - heardNanos < node.config().elections().timeoutMinNanos();
  }

  /** When the leader was last heard, or -1. */
  long leaderContactNanos() {
    return leader == null ? -1 : heardNanos;
  }

  long freshAsOfNanos() {
    return freshness.asOfNanos();
  }

  @Override
  long awaitedLatenessNanos() {
    return leaderLatenessNanos;
  }

  /** Handles an append (Raft §5.3). Its sender leads this term. */
  void onAppendEntries(RaftMessage.AppendEntries append) {
    checkHasCommitted(append);
    heardNanos = node.now();
    leaderLinkLost = false;
    leaderResigned = false;
    skippedTimeouts = 0;
    leaderLatenessNanos = append.latenessNanos();
    timer.restart(node.now(), leaderLatenessNanos);
    boolean newest = append.round() >= round;
    round = Math.max(round, append.round());
    RaftLog log = node.log();
    if (log.contains(append.prev())) {
      take(append);
      rejection = newest ? null : rejection;
      node.stable().commitTo(Math.min(append.leaderCommit(), matched));
    } else if (newest) {
      rejection =
          new RaftMessage.Rejection(append.prev().index(), log.conflictAt(append.prev().index()));
    }
    offer = Math.max(offer, append.offer());
    commitOffered();
    boolean ackFollows = matched > node.stable().durableIndex();
    boolean isAnnouncement = append.entries().isEmpty();
    replyOwed |= !append.answerMayWait() || rejection != null || !(ackFollows || isAnnouncement);
    freshness.onHeartbeat(append.leaderCommit(), heardNanos, append.quorumContactAgeNanos());
    if (questions.hasUnanswered()
        && node.now() - askedNanos > 2 * node.config().elections().heartbeatNanos()) {
      askOwed = true;
    }
  }

  /**
   * Commits what is durable both here and on the leader, as the leader will when it sees the ack
   * (safety rule 1.8). Entries of earlier terms are never committed by counting (Raft §5.4.2).
   */
  private void commitOffered() {
    long index = Math.min(offer, ack());
    if (index > node.commitIndex()
        && node.log().termAt(index) == node.term()
        && node.stable().selfCounts()) {
      node.stable().commitTo(index);
    }
  }

  /** How far the log is both equal to the leader's and durable (safety rule 1.3). */
  private long ack() {
    return Math.min(matched, node.stable().durableIndex());
  }

  /** A long message of the leader is on its way in. Neither node takes the other for silent. */
  void onLeaderArriving() {
    if (!leaderLinkLost && !leaderResigned) {
      heardNanos = node.now();
      timer.restart(node.now(), leaderLatenessNanos);
      replyOwed = true;
    }
  }

  /** A former leader may send other long messages, which must not hold up an election. */
  void onLeaderResigned() {
    leaderResigned = true;
  }

  /** Called when this node has given its vote to another one. */
  void onVoteCast() {
    isVoting = true;
    timer.onVote();
    timer.restartForVote(node.now());
  }

  /**
   * Checks that the leader has what this node has committed, before this node says that it matches
   * (safety rule 5.12). Terms never fall, so positions after the commit index add nothing.
   */
  private void checkHasCommitted(RaftMessage.AppendEntries append) {
    checkFits(append.prev(), append.leaderCommit());
    for (LogEntry entry : append.entries()) {
      if (entry.index() > node.commitIndex()) {
        break;
      }
      checkFits(entry.position(), append.leaderCommit());
    }
  }

  /**
   * A fork is certain only once the leader has committed its side of the difference. Until then it
   * may be a deposed leader, of which a node that has restarted from a snapshot need not know.
   */
  private void checkFits(LogPosition leaders, long leaderCommit) {
    LogPosition own = node.log().committedNear(leaders.index());
    if (own.excludes(leaders)) {
      Check.that(
          leaderCommit >= Math.min(own.index(), leaders.index()),
          "a leader's log has all committed entries" + Check.UNLESS_ROLLED_BACK);
      throw new Fork(own, Check.present(leader, "an append has a leader"), leaders);
    }
  }

  /**
   * Keeps entries that are equal, cuts the log at the first difference, and appends the rest (Raft
   * §5.3, steps 3 and 4).
   */
  private void take(RaftMessage.AppendEntries append) {
    RaftLog log = node.log();
    for (LogEntry entry : append.entries()) {
      if (log.contains(entry.position())) {
        continue;
      }
      if (entry.index() <= log.lastIndex()) {
        node.stable().truncateFrom(entry.index());
      }
      node.stable().append(entry);
    }
    matched = Math.max(matched, append.prev().index() + append.entries().size());
  }

  /**
   * Called when a snapshot ahead of the commit index was installed. It covers only committed
   * entries, and every later leader has those, so they match.
   */
  void onSnapshotInstalled(long lastIncludedIndex) {
    matched = Math.max(matched, lastIncludedIndex);
    if (rejection != null && rejection.prevIndex() <= lastIncludedIndex) {
      rejection = null;
    }
    replyOwed = true;
  }

  /** The state machine was replaced by an older state, so its freshness is unknown again. */
  void onStateReplaced() {
    freshness = new Freshness(node.log(), node.term());
  }

  @Override
  long nextDeadlineNanos() {
    return timer.deadlineNanos();
  }

  @Override
  void expireTimers() {
    if (!timer.hasExpired(node.now())) {
      return;
    }
    if (isVoting) {
      timer.repeat(node.now());
      return;
    }
    if (leader == null) {
      node.majority().onTimeout();
    }
    if (!maySeekLeadership()) {
      timer.restart(node.now());
      return;
    }
    long silence = node.now() - heardNanos;
    if (leaderLinkLost && leader != null && silence < timer.timeoutNanos()) {
      timer.pauseLinkLoss(node.now());
      node.notice(new Notice.LeaderLinkLost(leader, silence, timer.timeoutNanos()));
    } else {
      node.notice(new Notice.ElectionTimeout(leader, silence, timer.timeoutNanos()));
    }
    node.becomePreCandidate();
  }

  /**
   * Whether this node may campaign. One that is not eligible never does. One that could not lead
   * well skips a few timeouts, in which a better node may be elected, and then campaigns all the
   * same (safety rule 7.3).
   */
  private boolean maySeekLeadership() {
    if (!node.isEligible()) {
      return false;
    }
    if (!node.abilities().mayCampaign() && skippedTimeouts < MAX_SKIPPED_TIMEOUTS) {
      skippedTimeouts++;
      return false;
    }
    return true;
  }

  /**
   * Stops protecting a leader whose link broke, until this node hears it again, and campaigns
   * sooner ({@link ElectionTimer#hurryAfterLinkLoss}).
   */
  @Override
  void onLinkLost(NodeId peer) {
    boolean reacts = node.config().elections().reactToLinkLoss();
    if (reacts && peer.equals(leader) && !leaderLinkLost) {
      leaderLinkLost = true;
      int places = node.stable().votingRules().votersBetween(peer, node.self());
      timer.hurryAfterLinkLoss(places, node.now());
    }
  }

  /**
   * Called when this node, which hears no leader, refused a pre-vote only because its own log is
   * better. The asker cannot get this node's vote, so this node campaigns soon.
   */
  void onBetterLog() {
    if (node.abilities().mayCampaign() && node.stable().selfCounts()) {
      timer.hurrySoon(node.now());
    }
  }

  @Override
  void onTimeoutNow(NodeId from, RaftMessage.TimeoutNow message) {
    boolean obey =
        from.equals(leader)
            && message.lastIndex() <= node.log().lastIndex()
            && node.abilities().mayLead()
            && node.stable().selfCounts()
            && node.isEligible();
    if (obey) {
      node.becomeCandidate(true);
    }
  }

  @Override
  void onPreVoteReply(NodeId from, RaftMessage.PreVoteReply reply) {
    // The pre-vote is over.
  }

  @Override
  void onRequestVoteReply(NodeId from, RaftMessage.RequestVoteReply reply) {
    // The election is over.
  }

  @Override
  void onAppendEntriesReply(NodeId from, RaftMessage.AppendEntriesReply reply) {
    // This node does not lead any more.
  }

  @Override
  void onReadIndex(NodeId from, RaftMessage.ReadIndex message) {
    node.owed().refuseQuestion(from, message.question());
  }

  @Override
  void onReadIndexReply(NodeId from, RaftMessage.ReadIndexReply reply) {
    if (!from.equals(leader)) {
      return;
    }
    if (reply.provisional()) {
      questions.answeredProvisionally(reply.question(), reply.readIndex());
      return;
    }
    for (long readId : questions.takeAnswered(reply.question())) {
      node.ready()
          .readSettled(
              reply.readIndex() > 0
                  ? new ReadOutcome.Confirmed(readId, reply.readIndex())
                  : new ReadOutcome.Abandoned(readId));
    }
  }

  @Override
  void onPersisted() {
    commitOffered();
    // An ack needs nothing here: it is computed when it is sent.
    if (isVoting && node.stable().isHardStateDurable()) {
      isVoting = false;
      timer.repeat(node.now());
    }
  }

  @Override
  void onApplied() {
    freshness.onApplied();
  }

  @Override
  ProposeResult propose(Bytes command, DiskSpace space) {
    return new ProposeResult.NotLeader(node.leaderHint());
  }

  @Override
  ReadResult confirmRead(long readId) {
    if (leader == null) {
      return new ReadResult.NoLeader();
    }
    questions.add(readId);
    return new ReadResult.Queued();
  }

  @Override
  TransferResult transferTo(@Nullable NodeId target) {
    return new TransferResult.NotLeader(node.leaderHint());
  }

  @Override
  void onEnd() {
    List<Long> reads = questions.takeAll();
    for (long readId : reads) {
      node.ready().readSettled(new ReadOutcome.Abandoned(readId));
    }
  }

  /** Sends a reply to the leader with the next Ready. */
  void oweReply() {
    replyOwed = true;
  }

  @Override
  void emit(ReadyBuilder ready) {
    if (leader == null) {
      return;
    }
    for (long readId : questions.takeCommitted(node.commitIndex())) {
      ready.readSettled(new ReadOutcome.Confirmed(readId, node.commitIndex()));
    }
    long ack = ack();
    VoterIdentity identity = node.stable().identity();
    boolean news = replyOwed || ack > ackedIndex || !identity.equals(saidIdentity);
    if (round > 0 && news) {
      replyOwed = false;
      ackedIndex = Math.max(ackedIndex, ack);
      saidIdentity = identity;
      ready.send(
          leader,
          new RaftMessage.AppendEntriesReply(
              ack, round, rejection, identity, node.abilities(), node.lateness().ownNanos()));
      rejection = null;
    }
    if (questions.wantsQuestion() || askOwed) {
      askOwed = false;
      askedNanos = node.now();
      ready.send(leader, new RaftMessage.ReadIndex(questions.ask(), identity));
    }
  }
}

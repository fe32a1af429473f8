package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Leads its term: replicates (Raft §5.3), commits (Raft §5.4.2), confirms reads (Raft §8), and
 * changes the members (thesis §4.1). It steps down when it has lost its {@link QuorumContact}, or
 * after a {@link Transfer}.
 *
 * <p>Its own disk counts as one more replica, with what is durable on it. So the leader's write and
 * the replication overlap (thesis §10.2.1). With three voters, a follower may commit an entry
 * before this node does: see {@link Offers}.
 */
final class Leader extends Role {
  /**
   * The most entries in a probe that is repeated with each heartbeat. Full copies would crowd a
   * slow link. A leader's first entry fits, which shows a follower a fork (safety rule 5.12).
   */
  private static final int REPEATED_PROBE_BYTES = 1 << 10;

  private record ReadAnswer(NodeId to, RaftMessage.ReadIndexReply reply) {}

  /**
   * One sending to all followers (Raft §5.3). All its appends carry the number, and answers echo it
   * (safety rule 2.1).
   *
   * @param answerWanted by a heartbeat or by reads: every follower gets an append and answers it at
   *     once; else the answer may wait for the follower's disk
   */
  private record Round(long number, long quorumContactAgeNanos, boolean answerWanted) {}

  /** A no-op that shows which voters can store entries, and when it was appended. */
  record TestWrite(long index, long nanos) {}

  final QuorumContact contact;
  final Transfer transfer;

  private final long firstIndex;
  private final Followers followers;
  private final ReadQueue reads = new ReadQueue();
  private final Offers offers = new Offers();
  private final AdmissionRules admissionRules;
  private final List<ReadAnswer> answers = new ArrayList<>();

  private long heartbeatNanos;
  private boolean heartbeatDue = true;
  private boolean announcementDue;
  private TestWrite testWrite = new TestWrite(0, Progress.NEVER);

  /** Begins to lead. The caller appends the first entry of the term at {@code firstIndex} next. */
  Leader(RaftNode node, long firstIndex) {
    super(node);
    this.firstIndex = firstIndex;
    this.heartbeatNanos = node.now() + node.config().elections().heartbeatNanos();
    this.followers = new Followers(node);
    this.contact = new QuorumContact(node, followers, offers);
    this.transfer = new Transfer(node, followers);
    this.admissionRules = new AdmissionRules(node, this, followers);
  }

  @Override
  NodeView.RoleName name() {
    return NodeView.RoleName.LEADER;
  }

  @Override
  NodeId leader() {
    return node.self();
  }

  @Override
  boolean isSticky() {
    return true;
  }

  Followers followers() {
    return followers;
  }

  AdmissionRules admissions() {
    return admissionRules;
  }

  /** The latest membership in the log. */
  Membership membership() {
    return Check.present(node.stable().votingRules().membership(), "a leader's log has members");
  }

  /**
   * Commits up to the highest index that is durable on a majority, if its entry is of this term.
   * Entries of earlier terms are never committed by counting, but only through an entry of this
   * term after them (Raft §5.4.2, Figure 8).
   *
   * <p>A committed change of members is announced at once. Until a readmitted node knows of it, the
   * cluster tolerates one failure less (safety rule 5.4).
   */
  private void maybeCommit() {
    long before = node.log().commitIndex();
    long index = followers.matchedByMajority();
    if (index > before && node.log().termAt(index) == node.term()) {
      node.stable().commitTo(index);
      offers.close(index);
      heartbeatDue |= node.stable().votingRules().changesBetween(before, index);
    }
  }

  /**
   * What the programs of all members know, whether they count or not: a learner applies entries
   * too. A member that is silent, or was last heard in an earlier term, may run another program by
   * now (safety rule 5.7).
   */
  List<MemberLevel> memberLevels() {
    List<MemberLevel> levels = new ArrayList<>();
    for (NodeId member : node.configuration().members()) {
      levels.add(member.equals(node.self()) ? ownLevel() : levelOf(member));
    }
    return levels;
  }

  private MemberLevel ownLevel() {
    return new MemberLevel(
        node.self(), node.config().newestLevel(), node.now() - contact.sinceNanos);
  }

  private MemberLevel levelOf(NodeId member) {
    Progress progress = followers.of(member);
    if (progress == null || progress.newestLevel() == 0) {
      return new MemberLevel(member, 0, 0);
    }
    return followers.isHeard(progress)
        ? new MemberLevel(member, progress.newestLevel(), progress.levelHeldNanos(node.now()))
        : new MemberLevel(member, 0, 0);
  }

  /** Whether everything that earlier leaders committed is applied. */
  boolean hasAppliedFirstEntry() {
    return node.log().appliedIndex() >= firstIndex;
  }

  // Inputs.

  @Override
  void onAppendEntriesReply(NodeId from, RaftMessage.AppendEntriesReply reply) {
    Progress progress = followers.of(from);
    if (progress == null) {
      return;
    }
    contact.onResponse();
    progress.heard(
        reply.identity(), reply.abilities(), reply.round(), reads.sentNanos(reply.round()));
    progress.silentSince(node.now());
    progress.runsLate(reply.latenessNanos());
    progress.isLinkLost = false;
    progress.knowsLevel(reply.identity().newestLevel(), node.now());
    Check.that(
        reply.matchIndex() <= node.log().lastIndex(),
        "no follower matches more than the leader has" + Check.UNLESS_ROLLED_BACK,
        reply.matchIndex(),
        node.log().lastIndex());
    RaftMessage.Rejection rejection = reply.rejection();
    if (rejection != null && progress.provesLoss(rejection.prevIndex(), reply.round())) {
      admissionRules.onLostEntries(progress);
    }
    progress.matched(reply.matchIndex(), reads.upcomingRound());
    if (rejection == null) {
      progress.accepted();
    } else {
      progress.refused(rejection.prevIndex(), nextAfter(rejection));
    }
    // Needed even if matchIndex did not rise: the peer may have begun to count (safety rule 5.4).
    maybeCommit();
    if (followers.isPartner(progress, reply.identity())) {
      offers.echoed(from, reply.round(), reads.sentNanos(reply.round()));
    }
    confirmReads();
    admissionRules.onReply(progress);
  }

  /**
   * Where the logs may agree after a refusal. Skips a whole conflicting term (Raft §5.3, last
   * paragraphs).
   */
  private long nextAfter(RaftMessage.Rejection rejection) {
    LogPosition conflict = rejection.conflict();
    if (conflict.term() == 0) {
      return conflict.index();
    }
    RaftLog log = node.log();
    long index = log.lastIndexWithTermAtMost(conflict.term(), rejection.prevIndex());
    return log.termAt(index) == conflict.term() ? index + 1 : Math.min(conflict.index(), index + 1);
  }

  /**
   * Answers the reads of confirmed rounds. An offer that is still open was not used before such a
   * round, and may never commit, so no read waits for it (safety rule 2.8).
   */
  private void confirmReads() {
    long confirmed = Math.min(followers.echoedByMajority(), offers.coveredRound());
    for (ReadQueue.Round round : reads.takeConfirmed(confirmed)) {
      long index = Math.min(round.readIndex(), knownIndex());
      for (ReadQueue.Read read : round.reads()) {
        if (read.asker().equals(node.self())) {
          node.ready().readSettled(new ReadOutcome.Confirmed(read.id(), index));
        } else {
          answers.add(
              new ReadAnswer(read.asker(), new RaftMessage.ReadIndexReply(read.id(), index)));
        }
      }
    }
  }

  @Override
  ProposeResult propose(Bytes command, DiskSpace space) {
    boolean isFull = !node.abilities().mayAppend();
    if (transfer.isRunning() || (isFull && !transfer.successors().isEmpty())) {
      return new ProposeResult.HandingOver();
    }
    if (space == DiskSpace.FREE && (isFull || !followers.hasSpaceOnMajority())) {
      return new ProposeResult.DiskFull();
    }
    RaftLog log = node.log();
    boolean full =
        log.lastIndex() - log.commitIndex() >= node.config().flow().maxUncommittedEntries()
            || log.uncommittedBytes() + command.length()
                > node.config().flow().maxUncommittedBytes();
    if (full) {
      return new ProposeResult.Overloaded();
    }
    return new ProposeResult.Accepted(node.appendOwn(EntryKind.COMMAND, command));
  }

  /** See {@link RaftNode#changeMembers}. */
  ChangeResult changeMembers(
      MemberChange change,
      OptionalLong expectedIndex,
      Map<NodeId, String> startupAddresses,
      long arrivalNanos) {
    return mayChangeMembers() && !contact.isOverdue()
        ? new ChangeRules(node, this, startupAddresses).decide(change, expectedIndex, arrivalNanos)
        : new ChangeResult.Wait();
  }

  /**
   * Whether a CONFIG or ADMIT entry may be appended now (safety rule 13.3). The previous change
   * must be committed, so that two never overlap. So must an entry of this term: that rules out any
   * change that an earlier leader left uncommitted in other logs.
   */
  boolean mayChangeMembers() {
    long commit = node.commitIndex();
    return !transfer.isRunning()
        && commit >= firstIndex
        && !node.stable().votingRules().changesBetween(commit, node.log().lastIndex());
  }

  /** Returns a test write of that time or later, and appends one if there is none. */
  TestWrite testWriteSince(long nanos) {
    if (testWrite.nanos() < nanos) {
      long index = node.appendOwn(EntryKind.NOOP, Bytes.EMPTY).index();
      testWrite = new TestWrite(index, Math.max(nanos, node.now()));
    }
    return testWrite;
  }

  /**
   * Appends a CONFIG or ADMIT entry, which applies at once (safety rule 13.2). After a removal, the
   * responses at hand may already be a majority for entries and reads that were waiting.
   */
  LogPosition appendChange(EntryKind kind, Bytes body) {
    LogPosition position = node.appendOwn(kind, body);
    followers.reconfigure();
    maybeCommit();
    confirmReads();
    return position;
  }

  @Override
  ReadResult confirmRead(long readId) {
    reads.add(new ReadQueue.Read(node.self(), readId));
    return new ReadResult.Queued();
  }

  /**
   * A partner's question needs no round. It shows that the partner was in this term after its reads
   * began, and so was this node, which makes a majority (safety rule 2.7). But an index that is
   * only offered may never commit, so then the next round races it (safety rule 2.9).
   */
  @Override
  void onReadIndex(NodeId from, RaftMessage.ReadIndex message) {
    Progress progress = followers.of(from);
    ReadQueue.Read read = new ReadQueue.Read(from, message.question());
    boolean needsRound = true;
    if (progress != null && followers.isPartner(progress, message.identity())) {
      long index = readIndex();
      needsRound = index > knownIndex();
      answers.add(
          new ReadAnswer(from, new RaftMessage.ReadIndexReply(read.id(), index, needsRound)));
      // The reads wait until the asker has committed that index.
      announcementDue |= lacksNews(progress);
    }
    if (needsRound && reads.hasRoom()) {
      reads.add(read);
    }
  }

  @Override
  TransferResult transferTo(@Nullable NodeId wanted) {
    return transfer.begin(wanted);
  }

  @Override
  void onLinkLost(NodeId peer) {
    Progress progress = followers.of(peer);
    if (progress != null) {
      progress.probeAgain();
      progress.isLinkLost = true;
    }
  }

  void onSnapshotSent(NodeId to, boolean delivered) {
    Progress progress = followers.of(to);
    if (progress == null) {
      return;
    }
    if (delivered) {
      progress.snapshotDelivered();
    } else {
      progress.snapshotFailed(node.now() + node.config().snapshotRetryNanos());
    }
  }

  @Override
  void onPersisted() {
    maybeCommit();
  }

  @Override
  void onApplied() {
    // A leader decides nothing by what is applied.
  }

  @Override
  void onPreVoteReply(NodeId from, RaftMessage.PreVoteReply reply) {
    // The pre-vote is over.
  }

  @Override
  void onRequestVoteReply(NodeId from, RaftMessage.RequestVoteReply reply) {
    // This node is elected already.
  }

  @Override
  void onTimeoutNow(NodeId from, RaftMessage.TimeoutNow message) {
    Check.that(false, "no other node leads this leader's term" + Check.UNLESS_ROLLED_BACK);
  }

  @Override
  void onReadIndexReply(NodeId from, RaftMessage.ReadIndexReply reply) {
    // This node asked as a follower. Those reads were abandoned when it stopped following.
  }

  // Time.

  /** Sends a heartbeat with the next Ready. */
  void sendHeartbeat() {
    heartbeatDue = true;
  }

  /** See {@link RaftNode#announceCommit}. */
  void announceCommit() {
    announcementDue = true;
  }

  /** See {@link RaftNode#hasUnannouncedCommit}. */
  boolean hasUnannouncedCommit() {
    for (Progress progress : followers.all()) {
      if (lacksNews(progress)) {
        return true;
      }
    }
    return false;
  }

  private boolean lacksNews(Progress progress) {
    return progress.lacksNews(node.commitIndex(), offerTo(progress, progress.nextIndex() - 1));
  }

  /**
   * The offer for a follower that was sent the log up to that index, or 0 (safety rule 1.8). If its
   * holder fails, rounds wait until another voter has stored the entries. So no offer is made where
   * either is already in doubt.
   */
  private long offerTo(Progress progress, long sentIndex) {
    long index = Math.min(node.stable().durableIndex(), sentIndex);
    boolean mayOffer =
        node.mayOffer()
            && index > node.commitIndex()
            && followers.isPartner(progress, progress.identity())
            && followers.responds(progress)
            && !progress.isLinkLost
            && followers.doRespondingVotersKeepUp();
    return mayOffer ? index : 0;
  }

  @Override
  long awaitedLatenessNanos() {
    return followers.latenessOfFastestMajority();
  }

  @Override
  long nextDeadlineNanos() {
    return Math.min(heartbeatNanos, transfer.deadlineNanos());
  }

  @Override
  void expireTimers() {
    long silence = node.now() - contact.heardNanos();
    if (silence > contact.toleratedSilenceNanos()) {
      node.notice(new Notice.QuorumLost(node.term(), silence));
      node.becomeFollower(null);
      return;
    }
    transfer.expire();
    if (node.now() >= heartbeatNanos) {
      heartbeatNanos = node.now() + node.config().elections().heartbeatNanos();
      heartbeatDue = true;
      followers.dropDeparted();
      followers.all().forEach(Progress::retryProbe);
      if (wantsToHandOver() && !transfer.isRunning()) {
        transfer.begin(null);
      }
    }
  }

  /**
   * Whether this leader should hand over: it cannot lead well any more, or was elected only because
   * no better node was (safety rule 7.3).
   */
  private boolean wantsToHandOver() {
    return !node.abilities().mayLead() || !node.abilities().mayCampaign();
  }

  @Override
  void onEnd() {
    for (ReadQueue.Read read : reads.takeAll()) {
      if (read.asker().equals(node.self())) {
        node.ready().readSettled(new ReadOutcome.Abandoned(read.id()));
      } else {
        node.owed().refuseQuestion(read.asker(), read.id());
      }
    }
  }

  // Outputs.

  @Override
  void emit(ReadyBuilder ready) {
    transfer.timeCommit();
    long number = reads.upcomingRound();
    long age = node.now() - contact.contactNanos();
    Round round = new Round(number, age, heartbeatDue || reads.wantsRound());
    heartbeatDue = false;
    boolean sent = false;
    for (Progress progress : followers.all()) {
      transferSnapshot(progress);
      sent |= sendAppends(ready, progress, round);
    }
    announcementDue = false;
    if (sent || reads.wantsRound()) {
      reads.roundSent(node.now());
      reads.roundBuilt(number, readIndex());
    }
    if (followers.isSoleVoter()) {
      confirmReads();
    }
    emitReadAnswers(ready);
    transfer.emit(ready);
  }

  /**
   * Sends one append for what is new, several if the backlog is long, or an empty one to get an
   * answer or to announce the commit index or an offer. Returns whether anything was sent.
   *
   * <p>Only voters get uncommitted entries. A node that cannot campaign could otherwise have the
   * longest log, and deny its vote to all that can (safety rule 13.4).
   */
  private boolean sendAppends(ReadyBuilder ready, Progress progress, Round round) {
    RaftLog log = node.log();
    long lastToSend = progress.isVoter() ? log.lastIndex() : log.commitIndex();
    boolean sent = false;
    while (progress.mayReplicate(node.config()) && progress.nextIndex() <= lastToSend) {
      int limit = progress.repeatsProbe() ? REPEATED_PROBE_BYTES : Integer.MAX_VALUE;
      int maxBytes = Math.min(limit, node.config().flow().maxAppendBytes());
      List<LogEntry> batch = progress.cursor.read(log, progress.nextIndex(), lastToSend, maxBytes);
      progress.cursor.readAhead(log, lastToSend);
      if (batch.isEmpty() || batch.get(0).sizeBytes() > limit) {
        break;
      }
      sendAppend(ready, progress, round, batch);
      sent = true;
    }
    boolean announces = announcementDue && lacksNews(progress);
    if (!sent && (round.answerWanted() || progress.hasNoProbe() || announces)) {
      sendAppend(ready, progress, round, List.of());
      sent = true;
    }
    return sent;
  }

  private void sendAppend(
      ReadyBuilder ready, Progress progress, Round round, List<LogEntry> entries) {
    RaftLog log = node.log();
    boolean inLog = progress.state() != Progress.State.SNAPSHOT;
    long prevIndex = inLog ? progress.nextIndex() - 1 : 0;
    LogPosition prev = inLog ? new LogPosition(prevIndex, log.termAt(prevIndex)) : LogPosition.ZERO;
    boolean isEmptyProbe = entries.isEmpty() && progress.hasNoProbe();
    boolean answerMayWait = !round.answerWanted() && !isEmptyProbe;
    long offer = offerTo(progress, prevIndex + entries.size());
    ready.send(
        progress.peer,
        new RaftMessage.AppendEntries(
            prev,
            entries,
            log.commitIndex(),
            round.number(),
            contactAgeNanos(progress, round),
            answerMayWait,
            node.lateness().reportedByLeaderNanos(),
            offer));
    if (offer > 0) {
      offers.made(progress.peer, offer, round.number(), node.now());
    }
    int bytes = 0;
    for (LogEntry entry : entries) {
      bytes += entry.sizeBytes();
    }
    progress.sent(round.number(), entries.size(), bytes);
    progress.told(log.commitIndex(), offer);
  }

  /**
   * The age from which a follower estimates its {@link Freshness}. It includes that follower's own
   * round trip, because the append may wait in a queue. A silent peer gets the majority's age,
   * which it needs if it is restoring its log. While an offer is open, the commit index is out of
   * date even as it leaves, and that time comes on top.
   */
  private long contactAgeNanos(Progress progress, Round round) {
    long ownAge = node.now() - Math.max(contact.sinceNanos, progress.contactNanos());
    long age = Math.max(round.quorumContactAgeNanos(), followers.responds(progress) ? ownAge : 0);
    return age + node.now() - Math.min(node.now(), offers.coveredNanos());
  }

  /**
   * An index that covers all that leaders have committed. A new leader's commit index may be far
   * behind its predecessor's until the first entry of its term is committed.
   */
  long knownIndex() {
    return Math.max(node.log().commitIndex(), firstIndex);
  }

  /** An index that covers all that any node has committed. */
  long readIndex() {
    return Math.max(knownIndex(), offers.highestIndex());
  }

  /**
   * Requests a snapshot for a follower that needs entries which only a snapshot covers (Raft §7).
   */
  private void transferSnapshot(Progress progress) {
    RaftLog log = node.log();
    progress.logBeginsAfter(log.base().index());
    // Transfers to a peer that does not answer would fail, one after another.
    if (followers.responds(progress)
        && progress.takeTransferDue(log.snapshot().index(), node.now())) {
      node.ready()
          .transfer(new SnapshotTransfer(progress.peer, node.term(), log.snapshot().index()));
    }
  }

  private void emitReadAnswers(ReadyBuilder ready) {
    for (ReadAnswer answer : answers) {
      ready.send(answer.to(), answer.reply());
    }
    answers.clear();
  }
}

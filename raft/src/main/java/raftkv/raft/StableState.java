package raftkv.raft;

import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Everything that a node stores on disk, as it is in memory, and how much of it is durable: the
 * hard state, the log, and what both say about who counts. The changes of a turn are collected into
 * one {@link Write}.
 */
final class StableState {
  private final NodeId self;
  private final int newestLevel;
  private final ReadyBuilder ready;
  private final RandomGenerator random;
  private final RaftLog log;
  private final PendingWrites writes;
  private final VotingRules votingRules;
  private final OwnIdentity own;
  private HardState hardState;
  private boolean hardStateUnwritten;
  private @Nullable SnapshotMeta resetUnwritten;

  /** Whether the last notice said that this node counts; null before the first. */
  private @Nullable Boolean lastNoticed;

  StableState(RaftConfig config, DurableState durable, ReadyBuilder ready, RandomGenerator random) {
    this.ready = ready;
    this.random = random;
    self = config.self();
    newestLevel = config.newestLevel();
    hardState = durable.hardState();
    log = new RaftLog(durable.entries(), durable.commitIndex(), config.cachedLogBytes());
    votingRules = new VotingRules(config.founders());
    own = new OwnIdentity(self, votingRules);
    SnapshotMeta snapshot = durable.snapshot();
    if (snapshot != null) {
      joinSnapshot(snapshot);
    }
    Check.that(
        snapshot != null || log.base().isZero(), "a snapshot covers entries before the log begins");
    for (LogEntry entry : durable.entries().controlEntries()) {
      if (entry.index() > log.snapshot().index() && entry.index() <= log.lastIndex()) {
        votingRules.onAppend(entry);
      }
    }
    writes = new PendingWrites(hardState, log.lastIndex());
    long known = Math.max(hardState.term(), log.snapshot().term());
    Check.that(log.last().term() <= known, "no entry has a higher term than the node");
  }

  /**
   * Combines snapshot and log at the start (safety rule 6.6). If the log contains the snapshot's
   * last entry, the entries after it stay. If the log ends earlier, or has another term there, the
   * snapshot replaces it. A log that begins after the snapshot is damaged; recovery has to detect
   * that before.
   */
  private void joinSnapshot(SnapshotMeta snapshot) {
    LogPosition lastIncluded = snapshot.lastIncluded();
    Check.that(
        log.base().index() <= lastIncluded.index(),
        "the log has no gap after its snapshot",
        log.base().index(),
        lastIncluded.index());
    votingRules.onReset(snapshot.membership());
    if (log.contains(lastIncluded)) {
      log.skipTo(lastIncluded);
    } else {
      log.resetTo(lastIncluded);
      resetUnwritten = snapshot;
    }
  }

  RaftLog log() {
    return log;
  }

  VotingRules votingRules() {
    return votingRules;
  }

  OwnIdentity own() {
    return own;
  }

  HardState hardState() {
    return hardState;
  }

  HardState durableHardState() {
    return writes.durableHardState();
  }

  /** Up to this index the log is durable as it is now in memory. */
  long durableIndex() {
    return writes.durableIndex();
  }

  /** Whether this node may send anything in its term (safety rule 1.1). */
  boolean isTermDurable() {
    HardState durable = writes.durableHardState();
    return durable.term() == hardState.term()
        && durable.incarnation().equals(hardState.incarnation());
  }

  boolean isHardStateDurable() {
    return writes.durableHardState().equals(hardState);
  }

  /** The identity in this node's answers. An admission is part of it only once it is durable. */
  VoterIdentity identity() {
    HardState durable = writes.durableHardState();
    boolean sameData = durable.incarnation().equals(hardState.incarnation());
    return new VoterIdentity(hardState.incarnation(), sameData && durable.admitted(), newestLevel);
  }

  boolean selfCounts() {
    return votingRules.counts(self, identity());
  }

  /**
   * Draws an incarnation if there is none (safety rule 5.1). A snapshot may be durable before the
   * term that came with it. Then that term is adopted again, and no vote was given in it.
   */
  void start() {
    if (log.snapshot().term() > hardState.term()) {
      adoptTerm(log.snapshot().term());
    }
    if (hardState.incarnation().isNone()) {
      change(hardState.withIncarnation(Incarnation.draw(random)));
    }
    reviewIdentity();
  }

  void adoptTerm(long term) {
    change(hardState.withTerm(term));
  }

  void vote(NodeId candidate) {
    change(hardState.withVote(candidate));
  }

  private void change(HardState changed) {
    hardState = changed;
    hardStateUnwritten = true;
  }

  void requestWrite() {
    hardStateUnwritten = true;
  }

  void append(LogEntry entry) {
    log.append(entry);
    if (entry.kind() != EntryKind.COMMAND) {
      votingRules.onAppend(entry);
      noticeWhetherCounted();
    }
  }

  /**
   * Cuts the log from that index on. Writes that are still in flight then prove nothing about that
   * index and later ones.
   */
  void truncateFrom(long index) {
    if (index > log.lastIndex()) {
      return;
    }
    ready.notice(new Notice.LogTruncated(index, log.lastIndex()));
    log.truncateFrom(index);
    writes.truncatedFrom(index);
    votingRules.onTruncate(index);
    noticeWhetherCounted();
  }

  void commitTo(long index) {
    long before = log.commitIndex();
    if (!log.commitTo(index)) {
      return;
    }
    if (before == 0) {
      Membership membership =
          Check.present(votingRules.membership(), "the first committed entry names the cluster");
      ready.notice(new Notice.ClusterFormed(membership.clusterId()));
    }
    reviewIdentity();
  }

  /**
   * Installs a leader's snapshot, which is durable and ahead of the commit index. Entries after it
   * stay if the log contains its last entry (Raft §7). Returns whether the snapshot replaced the
   * log.
   */
  boolean install(SnapshotMeta meta) {
    boolean replaced = !log.contains(meta.lastIncluded());
    if (replaced) {
      log.resetTo(meta.lastIncluded());
      writes.resetTo(meta.lastIncluded().index());
      votingRules.onReset(meta.membership());
      resetUnwritten = meta;
    } else {
      log.skipTo(meta.lastIncluded());
    }
    reviewIdentity();
    return replaced;
  }

  /** Compacts the log, because a snapshot of this node's own state covers it up to there. */
  void compactTo(LogPosition lastIncluded, long droppedIndex) {
    log.coverTo(lastIncluded);
    log.dropThrough(droppedIndex);
    votingRules.onCompact(log.base().index());
  }

  /**
   * Checks whether this node has been admitted, or its incarnation was replaced or removed. Either
   * changes the hard state, which is written after the entries that it follows from. A node that
   * gives up its incarnation sends nothing until the new one is durable ({@link #isTermDurable}).
   */
  private void reviewIdentity() {
    long commit = log.commitIndex();
    own.review(hardState, commit);
    if (own.isSuperseded(hardState, commit)) {
      giveUpIncarnation();
    } else if (own.isAdmittedNow(hardState, commit, writes.durableIndex())) {
      change(hardState.withAdmission());
    }
    noticeWhetherCounted();
  }

  private void giveUpIncarnation() {
    Membership committed = votingRules.membershipAt(log.commitIndex());
    long removedAt = committed == null ? 0 : committed.removedAt(self);
    Incarnation drawn = Incarnation.draw(random);
    ready.notice(
        removedAt > 0
            ? new Notice.Removed(removedAt)
            : new Notice.Superseded(hardState.incarnation(), drawn));
    change(hardState.withIncarnation(drawn));
    own.forget(removedAt > 0);
  }

  /** Gives a notice when this node, as a voter, begins or ceases to count (safety rule 5.3). */
  private void noticeWhetherCounted() {
    Boolean counts = selfCounts();
    Incarnation now = hardState.incarnation();
    Membership membership = votingRules.membership();
    if (membership != null && !counts.equals(lastNoticed) && membership.isVoter(self)) {
      ready.notice(counts ? new Notice.Counts(now) : new Notice.DoesNotCount(now));
      lastNoticed = counts;
    }
  }

  void persisted(long ticket) {
    writes.persisted(ticket);
    reviewIdentity();
  }

  /** Returns all changes since the last call as one write, or null if there are none. */
  @Nullable Write takeWrite() {
    if (!hardStateUnwritten && !log.hasUnwritten() && resetUnwritten == null) {
      return null;
    }
    long cutAt = log.cutAt();
    List<LogEntry> entries = log.takeUnwritten();
    long ticket = writes.begin(hardState, log.lastIndex());
    SnapshotMeta reset = resetUnwritten;
    hardStateUnwritten = false;
    resetUnwritten = null;
    return new Write(ticket, hardState, reset, cutAt, entries, log.commitIndex());
  }
}

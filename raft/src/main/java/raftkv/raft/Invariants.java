package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * The expensive checks that run whenever a Ready is taken: of the current state, and of the change
 * since the last call. Cheap checks are made where the state changes.
 */
final class Invariants {
  private long lastTerm;
  private @Nullable NodeId lastVote;
  private long lastCommit;
  private long lastApplied;

  /** The end of the log at the last check. */
  private @Nullable LogEntry lastChecked;

  /**
   * Checks the state, and that no value has fallen that may only rise. The applied index may fall
   * if a snapshot has replaced the state machine.
   *
   * @param restored the snapshot that replaces the state machine, or null
   */
  void check(RaftNode node, @Nullable SnapshotMeta restored) {
    checkLog(node.log(), node.stable().durableIndex());
    lastChecked = checkEntries(node.log(), lastChecked);
    checkRole(node);
    if (restored != null) {
      lastApplied = Math.min(lastApplied, restored.lastIncluded().index());
    }
    checkDelta(node);
  }

  private static void checkLog(RaftLog log, long durableIndex) {
    Check.that(log.base().index() <= log.appliedIndex(), "dropped entries were applied");
    Check.that(log.base().index() <= log.snapshot().index(), "the snapshot covers dropped entries");
    Check.that(
        log.snapshot().index() <= log.appliedIndex(), "the snapshot covers applied entries only");
    Check.that(log.appliedIndex() <= log.commitIndex(), "applied entries are committed");
    Check.that(log.commitIndex() <= log.lastIndex(), "committed entries exist");
    Check.that(durableIndex <= log.lastIndex(), "durable entries exist");
    Check.that(
        log.isCached(Math.max(durableIndex, log.base().index()) + 1),
        "only durable entries are evicted");
  }

  /**
   * Checks the cached entries from the last one back to one that was checked before, or else all.
   * Entries are only appended or cut off, so those before it are unchanged. Returns the last one.
   */
  static @Nullable LogEntry checkEntries(RaftLog log, @Nullable LogEntry checked) {
    LogEntry last = null;
    for (long index = log.lastIndex(); index >= log.firstIndex() && log.isCached(index); index--) {
      LogEntry entry = log.entry(index);
      boolean inPlace = entry.index() == index && entry.term() == log.termAt(index);
      Check.that(inPlace, "entries are at their position");
      last = last == null ? entry : last;
      if (entry.equals(checked)) {
        break;
      }
    }
    return last;
  }

  private static void checkRole(RaftNode node) {
    Check.that(node.log().last().term() <= node.term(), "no entry is of a later term");
    HardState durable = node.stable().durableHardState();
    Check.that(durable.term() <= node.term(), "the durable term is not above the current one");
    if (node.role() instanceof Leader leader) {
      Check.that(durable.term() == node.term(), "a leader's term is durable");
      Check.that(
          node.self().equals(node.stable().hardState().votedFor()),
          "a leader has voted for itself");
      for (Progress progress : leader.followers().all()) {
        Check.that(progress.matchIndex() < progress.nextIndex(), "nextIndex is above matchIndex");
        Check.that(
            progress.matchIndex() <= node.log().lastIndex(), "matchIndex is in the leader's log");
      }
    }
  }

  private void checkDelta(RaftNode node) {
    NodeId vote = node.stable().hardState().votedFor();
    Check.that(node.term() >= lastTerm, "the term does not fall", node.term(), lastTerm);
    Check.that(
        node.term() > lastTerm || lastVote == null || lastVote.equals(vote), "one vote a term");
    Check.that(node.log().commitIndex() >= lastCommit, "the commit index does not fall");
    Check.that(node.log().appliedIndex() >= lastApplied, "the applied index does not fall");
    lastTerm = node.term();
    lastVote = vote;
    lastCommit = node.log().commitIndex();
    lastApplied = node.log().appliedIndex();
  }
}

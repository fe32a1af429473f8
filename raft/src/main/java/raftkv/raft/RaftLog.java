package raftkv.raft;

import java.util.List;

/**
 * The log in memory, and how far each entry has got:
 *
 * <pre>
 *   base &lt;= handedOut &lt;= commitIndex &lt;= lastIndex        appliedIndex &lt;= handedOut
 *   base &lt;= snapshot  &lt;= commitIndex
 * </pre>
 *
 * <p>Entries up to {@link #base} are gone, and the snapshot covers them. The snapshot also covers
 * the entries from the base up to its own end; these are kept for followers that lag. This class
 * knows what has yet to be written; {@link PendingWrites} knows what is durable.
 */
final class RaftLog {
  private static final long NO_CUT = 0;

  private LogPosition base;

  /** The end of the newest snapshot of this node, or of the one that it was restored from. */
  private LogPosition snapshot;

  /** All entries after the base. Applied entries are settled, because they were committed. */
  private final LogEntries entries;

  private long commitIndex;
  private long handedOut;
  private long appliedIndex;

  /** All entries up to here were handed to the log store as they are now. */
  private long writtenTo;

  /** From here on, entries that the log store got are superseded; {@link #NO_CUT} if none are. */
  private long cutAt = NO_CUT;

  private long uncommittedBytes;
  private boolean applyPaused;

  RaftLog(LogPosition base, List<LogEntry> durable, long commitIndex) {
    this.base = base;
    this.snapshot = base;
    this.entries = new LogEntries(base.index() + 1, durable);
    this.writtenTo = lastIndex();
    this.commitIndex = Math.max(base.index(), Math.min(commitIndex, lastIndex()));
    this.handedOut = base.index();
    this.appliedIndex = base.index();
    this.uncommittedBytes = sizeOf(this.commitIndex + 1, lastIndex());
  }

  LogPosition base() {
    return base;
  }

  /** The end of the newest snapshot, at or after the base. */
  LogPosition snapshot() {
    return snapshot;
  }

  long firstIndex() {
    return base.index() + 1;
  }

  long lastIndex() {
    return entries.lastIndex();
  }

  LogPosition last() {
    return new LogPosition(lastIndex(), termAt(lastIndex()));
  }

  long commitIndex() {
    return commitIndex;
  }

  long appliedIndex() {
    return appliedIndex;
  }

  long uncommittedBytes() {
    return uncommittedBytes;
  }

  /** The entry at that index, which the log must hold. */
  LogEntry entry(long index) {
    return entries.get(held(index));
  }

  private long held(long index) {
    Check.that(
        index > base.index() && index <= lastIndex(), "index is in the log", index, lastIndex());
    return index;
  }

  /** The term at an index from base to lastIndex. */
  long termAt(long index) {
    return index == base.index() ? base.term() : entries.term(held(index));
  }

  /**
   * Whether this log holds an entry of that term at that index: the consistency check of Raft §5.3.
   * The answer is yes for indexes before the base. Entries there were committed, so every later
   * leader has the same.
   */
  boolean contains(LogPosition position) {
    if (position.index() < base.index()) {
      return true;
    }
    return position.index() <= lastIndex() && termAt(position.index()) == position.term();
  }

  /**
   * Where the leader should look next after a refusal at that index: the first index of the term
   * that this log has there, or the index after the end if the log is too short.
   */
  LogPosition conflictAt(long index) {
    if (index > lastIndex()) {
      return new LogPosition(lastIndex() + 1, 0);
    }
    long term = termAt(index);
    long first = index;
    while (first > firstIndex() && first - 1 > commitIndex && termAt(first - 1) == term) {
      first--;
    }
    return new LogPosition(first, term);
  }

  /** The last index up to {@code fromIndex} whose term is at most that one, or the base. */
  long lastIndexWithTermAtMost(long term, long fromIndex) {
    long index = Math.max(base.index(), Math.min(fromIndex, lastIndex()));
    while (index > base.index() && termAt(index) > term) {
      index--;
    }
    return index;
  }

  /** Appends one entry after the last. */
  void append(LogEntry entry) {
    Check.that(
        entry.index() == lastIndex() + 1, "appends leave no gap", entry.index(), lastIndex());
    Check.that(entry.term() >= termAt(lastIndex()), "terms in the log do not fall");
    entries.add(entry);
    uncommittedBytes += entry.sizeBytes();
  }

  /** Cuts the log from that index on. Committed entries are never cut. */
  void truncateFrom(long index) {
    Check.that(index > commitIndex, "committed entries are never cut", index, commitIndex);
    if (index > lastIndex()) {
      return;
    }
    uncommittedBytes -= sizeOf(index, lastIndex());
    entries.cutFrom(index);
    if (index <= writtenTo) {
      cutAt = cutAt == NO_CUT ? index : Math.min(cutAt, index);
      writtenTo = index - 1;
    }
  }

  /** Replaces the log by a snapshot that is ahead of the commit index. */
  void resetTo(LogPosition lastIncluded) {
    Check.that(lastIncluded.index() > commitIndex, "a snapshot never goes back");
    entries.beginAt(lastIncluded.index() + 1);
    base = lastIncluded;
    commitIndex = lastIncluded.index();
    writtenTo = lastIncluded.index();
    cutAt = NO_CUT;
    uncommittedBytes = 0;
    replayFrom(lastIncluded);
  }

  /**
   * Moves on to the end of a snapshot that is ahead of the commit index, when the log holds the
   * snapshot's last entry.
   */
  void skipTo(LogPosition lastIncluded) {
    commitTo(lastIncluded.index());
    replayFrom(lastIncluded);
  }

  /**
   * Continues from a state machine that was restored from a snapshot, which may be ahead of the old
   * state or older. Committed entries after the snapshot are handed out again.
   */
  void replayFrom(LogPosition lastIncluded) {
    Check.that(
        lastIncluded.index() >= base.index(), "the entries after the snapshot are in the log");
    Check.that(contains(lastIncluded), "the log contains the end of the snapshot");
    Check.that(lastIncluded.index() <= commitIndex, "a snapshot contains committed entries only");
    snapshot = lastIncluded;
    handedOut = lastIncluded.index();
    appliedIndex = lastIncluded.index();
    entries.settle(appliedIndex);
  }

  /**
   * Drops entries that a snapshot of this node covers. The last ones of them, less than that many
   * bytes, are kept for followers that lag.
   */
  void compactTo(LogPosition lastIncluded, long retainedBytes) {
    if (lastIncluded.index() <= snapshot.index()) {
      return;
    }
    Check.that(lastIncluded.index() <= appliedIndex, "only applied entries are compacted");
    Check.that(contains(lastIncluded), "the log contains the end of the snapshot");
    snapshot = lastIncluded;
    dropPrefix(retainedBytes);
  }

  /** Drops entries that the snapshot covers, except the last ones, of less than that many bytes. */
  void dropPrefix(long retainedBytes) {
    long index = snapshot.index();
    long bytes = 0;
    while (index > base.index() && bytes + entries.sizeBytes(index) < retainedBytes) {
      bytes += entries.sizeBytes(index);
      index--;
    }
    dropThrough(index);
  }

  /** Drops entries up to that index, but none that the snapshot does not cover. */
  void dropThrough(long droppedIndex) {
    long index = Math.min(droppedIndex, snapshot.index());
    if (index > base.index()) {
      base = new LogPosition(index, termAt(index));
      entries.dropThrough(index);
    }
  }

  /** Raises the commit index. Returns whether it rose. */
  boolean commitTo(long index) {
    if (index <= commitIndex) {
      return false;
    }
    Check.that(index <= lastIndex(), "only existing entries are committed", index, lastIndex());
    uncommittedBytes -= sizeOf(commitIndex + 1, index);
    commitIndex = index;
    return true;
  }

  /** Records that the state machine has applied all entries up to that index. */
  void applied(long index) {
    Check.that(index <= handedOut, "only handed-out entries are applied", index, handedOut);
    Check.that(index >= appliedIndex, "the applied index does not fall", index, appliedIndex);
    appliedIndex = index;
    entries.settle(index);
  }

  /** Takes back the entries that were handed out but not applied. */
  void deferUnapplied() {
    handedOut = appliedIndex;
  }

  boolean hasUnwritten() {
    return cutAt != NO_CUT || writtenTo < lastIndex();
  }

  /** For the next write: from which index on the stored log is superseded, or 0. */
  long cutAt() {
    return cutAt;
  }

  /** Returns the entries that the log store does not have yet, each once. */
  List<LogEntry> takeUnwritten() {
    List<LogEntry> unwritten = entries.copy(writtenTo + 1, lastIndex());
    writtenTo = lastIndex();
    cutAt = NO_CUT;
    return unwritten;
  }

  void pauseApply(boolean paused) {
    applyPaused = paused;
  }

  boolean hasCommitted() {
    return !applyPaused && handedOut < commitIndex;
  }

  /**
   * Returns the next committed entries to apply, each once and in order: at least one if there is
   * one.
   */
  List<LogEntry> takeCommitted(int maxEntries, long maxBytes) {
    if (!hasCommitted()) {
      return List.of();
    }
    long toIndex =
        lastIndexWithin(handedOut + 1, Math.min(commitIndex, handedOut + maxEntries), maxBytes);
    List<LogEntry> committed = entries.copy(handedOut + 1, toIndex);
    handedOut = toIndex;
    return committed;
  }

  /** Returns entries for a follower from that index on: at least one if there is one. */
  List<LogEntry> batchFrom(long fromIndex, long maxBytes) {
    Check.that(fromIndex > base.index(), "a batch is in the log", fromIndex, base.index());
    return entries.copy(fromIndex, lastIndexWithin(fromIndex, lastIndex(), maxBytes));
  }

  private long lastIndexWithin(long fromIndex, long limitIndex, long maxBytes) {
    long bytes = 0;
    long index = fromIndex;
    while (index <= limitIndex) {
      bytes += entries.sizeBytes(index);
      if (bytes > maxBytes && index > fromIndex) {
        break;
      }
      index++;
    }
    return index - 1;
  }

  private long sizeOf(long fromIndex, long toIndex) {
    long bytes = 0;
    for (long index = fromIndex; index <= toIndex; index++) {
      bytes += entries.sizeBytes(index);
    }
    return bytes;
  }
}

package raftkv.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * The log, and how far each entry has got:
 *
 * <pre>
 *   base &lt;= handedOut &lt;= commitIndex &lt;= lastIndex        appliedIndex &lt;= handedOut
 *   base &lt;= snapshot  &lt;= commitIndex
 * </pre>
 *
 * <p>Entries up to {@link #base} are gone, and the snapshot covers them. The snapshot also covers
 * the entries from the base up to its own end; these are kept for followers that lag. This class
 * knows what has yet to be written; {@link PendingWrites} knows what is durable.
 *
 * <p>The entries live in the log store. Memory holds their terms and caches the tail; a {@link
 * LogCursor} reads the rest.
 */
final class RaftLog {
  private static final long NO_CUT = 0;

  /** The cache may grow by this factor for committed entries that wait to be applied. */
  private static final int UNAPPLIED_FACTOR = 4;

  private final TermRuns terms;
  private final Landmarks landmarks = new Landmarks();
  private final LogEntries tail = new LogEntries();
  private final long cacheBytes;
  private final LogCursor applyCursor = new LogCursor();
  private final List<LogSpan> loads = new ArrayList<>();

  /** The log store can read the entries up to here. */
  private long loadableTo;

  /** The end of the newest snapshot of this node, or of the one that it was restored from. */
  private LogPosition snapshot;

  private long commitIndex;
  private long handedOut;
  private long appliedIndex;

  /** All entries up to here were handed to the log store as they are now. */
  private long writtenTo;

  /** From here on, entries that the log store got are superseded; {@link #NO_CUT} if none are. */
  private long cutAt = NO_CUT;

  private long uncommittedBytes;
  private boolean applyPaused;

  RaftLog(StoredLog stored, long commitIndex, long cacheBytes) {
    this.terms = new TermRuns(stored.base());
    stored.spans().forEach(terms::append);
    tail.beginAt(lastIndex() + 1 - stored.cached().size());
    stored.cached().forEach(tail::add);
    this.cacheBytes = cacheBytes;
    this.snapshot = base();
    this.writtenTo = lastIndex();
    this.commitIndex = Math.max(base().index(), Math.min(commitIndex, lastIndex()));
    this.handedOut = base().index();
    this.appliedIndex = base().index();
    this.uncommittedBytes = tail.sizeOf(this.commitIndex + 1, lastIndex());
  }

  LogPosition base() {
    return terms.base();
  }

  /** The end of the newest snapshot, at or after the base. */
  LogPosition snapshot() {
    return snapshot;
  }

  long firstIndex() {
    return base().index() + 1;
  }

  long lastIndex() {
    return terms.lastIndex();
  }

  LogPosition last() {
    return terms.last();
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

  /** The entry at that index, which must be cached. */
  LogEntry entry(long index) {
    return tail.get(index);
  }

  /** Whether the log is in memory from that index on. */
  boolean isCached(long index) {
    return index >= tail.firstIndex();
  }

  long cacheBytes() {
    return cacheBytes;
  }

  /** The entries of a range that have the term of its first. */
  LogSpan span(long fromIndex, long throughIndex) {
    return terms.spanAt(fromIndex).from(fromIndex).through(throughIndex);
  }

  /** The term at an index from base to lastIndex. */
  long termAt(long index) {
    return terms.termAt(index);
  }

  /**
   * Whether this log holds an entry of that term at that index: the consistency check of Raft §5.3.
   * The answer is yes for indexes before the base. Entries there were committed, so every later
   * leader has the same.
   */
  boolean contains(LogPosition position) {
    if (position.index() < base().index()) {
      return true;
    }
    return position.index() <= lastIndex() && termAt(position.index()) == position.term();
  }

  /** The position from the base to the commit index that is nearest to that index. */
  LogPosition committedNear(long index) {
    long nearest = Math.max(base().index(), Math.min(index, commitIndex));
    return new LogPosition(nearest, termAt(nearest));
  }

  /** See {@link Landmarks}. */
  List<LogPosition> landmarks() {
    landmarks.record(terms, commitIndex);
    return landmarks.toList();
  }

  /**
   * Where the leader should look next after a refusal at that index: the first index of the term
   * that this log has there, or the index after the end if the log is too short.
   */
  LogPosition conflictAt(long index) {
    if (index > lastIndex()) {
      return new LogPosition(lastIndex() + 1, 0);
    }
    return terms.spanAt(index).from(Math.min(index, commitIndex + 1)).first();
  }

  /** The last index up to {@code fromIndex} whose term is at most that one, or the base. */
  long lastIndexWithTermAtMost(long term, long fromIndex) {
    long index = Math.max(base().index(), Math.min(fromIndex, lastIndex()));
    while (index > base().index() && termAt(index) > term) {
      index = Math.max(base().index(), terms.spanAt(index).firstIndex() - 1);
    }
    return index;
  }

  /** Appends one entry after the last. */
  void append(LogEntry entry) {
    terms.append(entry.index(), entry.term());
    tail.add(entry);
    uncommittedBytes += entry.sizeBytes();
  }

  /** Cuts the log from that index on. Committed entries are never cut. */
  void truncateFrom(long index) {
    Check.that(
        index > commitIndex,
        "committed entries are never cut" + Check.UNLESS_ROLLED_BACK,
        index,
        commitIndex);
    if (index > lastIndex()) {
      return;
    }
    uncommittedBytes -= tail.sizeOf(index, lastIndex());
    terms.cutAt(index);
    tail.cutFrom(index);
    if (index <= writtenTo) {
      cutAt = cutAt == NO_CUT ? index : Math.min(cutAt, index);
      writtenTo = index - 1;
    }
  }

  /** Replaces the log by a snapshot that is ahead of the commit index. */
  void resetTo(LogPosition lastIncluded) {
    Check.that(lastIncluded.index() > commitIndex, "a snapshot never goes back");
    landmarks.record(terms, commitIndex);
    terms.reset(lastIncluded);
    tail.beginAt(lastIncluded.index() + 1);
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
        lastIncluded.index() >= base().index(), "the entries after the snapshot are in the log");
    Check.that(contains(lastIncluded), "the log contains the end of the snapshot");
    Check.that(lastIncluded.index() <= commitIndex, "a snapshot contains committed entries only");
    snapshot = lastIncluded;
    handedOut = lastIncluded.index();
    appliedIndex = lastIncluded.index();
  }

  /** Records that a snapshot of this node covers the log up to there. */
  void coverTo(LogPosition lastIncluded) {
    if (lastIncluded.index() <= snapshot.index()) {
      return;
    }
    Check.that(lastIncluded.index() <= appliedIndex, "only applied entries are compacted");
    Check.that(contains(lastIncluded), "the log contains the end of the snapshot");
    snapshot = lastIncluded;
  }

  /** Drops entries up to that index, but none that the snapshot does not cover. */
  void dropThrough(long droppedIndex) {
    long index = Math.min(droppedIndex, snapshot.index());
    if (index > base().index()) {
      landmarks.record(terms, index);
      terms.dropThrough(index);
      tail.shrink(0, Math.min(index, writtenTo));
    }
  }

  /** Raises the commit index. Returns whether it rose. */
  boolean commitTo(long index) {
    if (index <= commitIndex) {
      return false;
    }
    Check.that(index <= lastIndex(), "only existing entries are committed", index, lastIndex());
    uncommittedBytes -= tail.sizeOf(commitIndex + 1, index);
    commitIndex = index;
    return true;
  }

  /** Records that the state machine has applied all entries up to that index. */
  void applied(long index) {
    Check.that(index <= handedOut, "only handed-out entries are applied", index, handedOut);
    Check.that(index >= appliedIndex, "the applied index does not fall", index, appliedIndex);
    appliedIndex = index;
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
    List<LogEntry> unwritten = tail.batch(writtenTo + 1, lastIndex(), Long.MAX_VALUE);
    writtenTo = lastIndex();
    cutAt = NO_CUT;
    return unwritten;
  }

  void pauseApply(boolean paused) {
    applyPaused = paused;
  }

  boolean hasCommitted() {
    return !applyPaused && handedOut < commitIndex && !applyCursor.awaits(handedOut + 1);
  }

  /**
   * Returns the next committed entries to apply, each once and in order; none while they are being
   * loaded.
   */
  List<LogEntry> takeCommitted(int maxEntries, long maxBytes) {
    if (!hasCommitted()) {
      return List.of();
    }
    long toIndex = Math.min(commitIndex, handedOut + maxEntries);
    List<LogEntry> committed = applyCursor.read(this, handedOut + 1, toIndex, maxBytes);
    applyCursor.readAhead(this, commitIndex);
    handedOut += committed.size();
    return committed;
  }

  /** Returns cached entries from the start of a range: at least one if there is one. */
  List<LogEntry> cached(long fromIndex, long throughIndex, long maxBytes) {
    return tail.batch(fromIndex, throughIndex, maxBytes);
  }

  /** Shrinks the cache. Only durable entries leave it, because only they can be loaded again. */
  void evict(long durableIndex) {
    loadableTo = durableIndex;
    tail.shrink(cacheBytes, Math.min(durableIndex, appliedIndex));
    tail.shrink(UNAPPLIED_FACTOR * cacheBytes, Math.min(durableIndex, commitIndex));
  }

  /** Has the next Ready load the start of a range. Returns the span that it will name. */
  LogSpan requestLoad(long fromIndex, long throughIndex) {
    LogSpan span = span(fromIndex, Math.min(throughIndex, loadableTo));
    loads.add(span);
    return span;
  }

  List<LogSpan> takeLoads() {
    List<LogSpan> taken = loads.isEmpty() ? List.of() : List.copyOf(loads);
    loads.clear();
    return taken;
  }

  void onLoaded(LogSpan span, List<LogEntry> entries) {
    applyCursor.onLoaded(span, entries);
  }
}

package raftkv.node.recovery;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.StorageFailure;
import raftkv.node.snapshots.LogPages;
import raftkv.ports.LogFragments;
import raftkv.ports.LogPage;
import raftkv.ports.LogQuestion;
import raftkv.ports.LogSpans;
import raftkv.raft.HardState;
import raftkv.raft.Incarnation;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/**
 * Repairs a damaged log with entries from peers. Knows which entries are intact and which are
 * missing. Determines the anchor: entries are taken only from a peer whose log contains it. Owned
 * by the loop, which may wait for the disk here: the node serves nothing yet.
 */
final class LogRepair {
  private final LogFragments found;
  private final LogSpans entries = new LogSpans();

  /** The certain positions of this log, as index and term. The entry itself may be lost. */
  private final LogSpans certain = new LogSpans();

  /** The last index that was missing at the start; 0 if there was none. */
  private final long lastMissing;

  private long firstMissing;

  LogRepair(LogFragments found) {
    this.found = found;
    found.intact().forEach(entries::add);
    found.positions().forEach(certain::add);
    firstMissing = entries.nextMissing(found.base().index() + 1);
    lastMissing = lastMissing();
  }

  private long lastMissing() {
    long last = 0;
    for (long index = firstMissing;
        index <= found.last().index();
        index = entries.nextMissing(last + 1)) {
      last = endOfGap(index);
    }
    return last;
  }

  private long endOfGap(long missingIndex) {
    LogSpan next = entries.from(missingIndex);
    return next == null ? found.last().index() : next.firstIndex() - 1;
  }

  boolean isWhole() {
    return firstMissing > found.last().index();
  }

  /** The first certain position at or after the last missing entry. */
  LogPosition anchor() {
    LogSpan anchor = certain.from(lastMissing);
    return anchor == null ? found.last() : anchor.first();
  }

  /** Whether this node knows that the anchor was committed. Every leader then has it. */
  boolean isAnchorCommitted() {
    return anchor().index() <= found.commitIndex();
  }

  /** The first certain and committed position at or after that index, or else the last one. */
  LogPosition committedNear(long index) {
    LogPosition nearest = found.base();
    for (LogSpan span : certain.toList()) {
      if (nearest.index() < index && span.firstIndex() <= found.commitIndex()) {
        long wanted = Math.min(Math.max(index, span.firstIndex()), found.commitIndex());
        nearest = span.through(wanted).last();
      }
    }
    return nearest;
  }

  /**
   * The next question to a peer, for missing entries from {@code fromIndex} on; null if there are
   * none.
   */
  @Nullable LogQuestion question(long fromIndex) {
    long index = entries.nextMissing(Math.max(fromIndex, firstMissing));
    LogPosition anchor = anchor();
    return index > anchor.index() ? null : new LogQuestion(anchor, index);
  }

  /**
   * Adds the missing entries from a page.
   *
   * @return null, or why the page cannot be from a log that contains the anchor
   */
  @Nullable String take(LogQuestion question, LogPage.Entries page) {
    for (LogEntry entry : page.entries()) {
      if (entry.index() < question.fromIndex() || entry.index() > question.anchor().index()) {
        return "entry " + entry.position() + " was not requested";
      }
      LogSpan next = certain.from(entry.index());
      boolean fits =
          next == null
              || (next.firstIndex() == entry.index()
                  ? next.term() == entry.term()
                  : next.term() >= entry.term());
      if (!fits) {
        return "entry " + entry.position() + " conflicts with this node's log";
      }
    }
    List<LogEntry> missing =
        page.entries().stream()
            .filter(entry -> entries.nextMissing(entry.index()) == entry.index())
            .toList();
    if (!missing.isEmpty()) {
      found.store().add(missing);
      missing.forEach(entry -> confirm(LogSpan.of(entry.position())));
      found.doubtful().forEach(doubtful -> confirm(certain.implied(doubtful)));
    }
    firstMissing = entries.nextMissing(firstMissing);
    return null;
  }

  private void confirm(@Nullable LogSpan span) {
    if (span != null) {
      entries.add(span);
      certain.add(span);
    }
  }

  /** Answers a peer with the certain entries, which may have gaps. */
  LogPage answer(LogQuestion question) {
    LogPosition anchor = question.anchor();
    if (anchor.index() <= found.base().index()) {
      return new LogPage.Compacted(
          null); // A node with a newer snapshot is repaired first, then sends it.
    }
    LogSpan known = certain.from(anchor.index());
    if (known == null || !known.contains(anchor)) {
      boolean isKnown =
          (known != null && known.firstIndex() == anchor.index())
              || anchor.index() > found.last().index();
      return isKnown && !found.hardStateLost()
          ? new LogPage.NoAnchor()
          : new LogPage.Unanswered("has lost that position too");
    }
    try {
      return question.fromIndex() <= found.base().index()
          ? new LogPage.Compacted(null)
          : page(question);
    } catch (StorageFailure unreadable) {
      return LogPages.UNREADABLE;
    }
  }

  private LogPage page(LogQuestion question) {
    List<LogEntry> page = new ArrayList<>();
    long bytes = 0;
    long next = question.anchor().index() + 1;
    for (LogEntry entry :
        found.store().entries(LogSpan.after(question.fromIndex() - 1, spansBefore(next)))) {
      bytes += entry.sizeBytes();
      if (bytes > LogPages.PAGE_BYTES && !page.isEmpty()) {
        next = entry.index();
        break;
      }
      page.add(entry);
    }
    return new LogPage.Entries(page, next);
  }

  /** "2-4, 7". */
  String missing() {
    StringBuilder text = new StringBuilder();
    long index = firstMissing;
    while (index <= found.last().index()) {
      long end = endOfGap(index);
      text.append(text.isEmpty() ? "" : ", ").append(index);
      if (end > index) {
        text.append('-').append(end);
      }
      index = entries.nextMissing(end + 1);
    }
    return text.toString();
  }

  /** The complete log. */
  LogFragments healed() {
    return of(entries.toList(), found.last(), found.hardState());
  }

  /** The log before the first gap, without an identity, for a new beginning. */
  LogFragments anew() {
    List<LogSpan> prefix = spansBefore(firstMissing);
    LogPosition last = prefix.isEmpty() ? found.base() : prefix.getLast().last();
    HardState hardState =
        new HardState(
            Math.max(found.hardState().term(), last.term()), null, Incarnation.NONE, false);
    return of(prefix, last, hardState);
  }

  private List<LogSpan> spansBefore(long index) {
    return entries.toList().stream()
        .filter(span -> span.firstIndex() < index)
        .map(span -> span.through(index - 1))
        .toList();
  }

  private LogFragments of(List<LogSpan> kept, LogPosition last, HardState hardState) {
    return new LogFragments(
        found.base(),
        last,
        List.of(),
        kept,
        List.of(),
        hardState,
        false,
        Math.min(found.commitIndex(), last.index()),
        found.store());
  }

  LogFragments found() {
    return found;
  }
}

package raftkv.storage.wal;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import raftkv.ports.LogFragments;
import raftkv.ports.LogSpans;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/**
 * Collects the intact parts of a damaged log. Keeps the spans of intact entries, and separately the
 * positions that are certain: a lost record may have replaced entries before it.
 */
final class LogFragmentsBuilder {
  /** The stretch of an entry in a damaged batch: it says nothing about the entries before it. */
  private static final int NO_STRETCH = -1;

  /** Entries, and the stretch in which they were read. */
  private record Read(LogSpan span, int stretch) {}

  private LogPosition base = LogPosition.ZERO;
  private LogPosition last = LogPosition.ZERO;

  /** A compaction has left over what was read so far: the log is truncated before its beginning. */
  private boolean leftover;

  /** Ascending by index. */
  private final Deque<Read> entries = new ArrayDeque<>();

  private final LogSpans certain = new LogSpans();

  /**
   * The number of the current stretch. A stretch is a run of records with none lost between them,
   * so that all changes of the log within it are known.
   */
  private int stretch;

  void resetTo(LogPosition newBase) {
    entries.clear();
    certain.cutAt(0);
    base = newBase;
    last = newBase;
    leftover = false;
  }

  /** A segment's header says where the log ended before it. */
  void segmentBeginsAfter(LogPosition position) {
    if (leftover) {
      resetTo(position);
    } else {
      endsAt(position);
    }
  }

  void cutAt(long index) {
    leftover |= index <= base.index();
    removeFrom(index);
  }

  private void removeFrom(long index) {
    while (!entries.isEmpty() && entries.getLast().span().lastIndex() >= index) {
      Read read = entries.removeLast();
      if (read.span().firstIndex() < index) {
        entries.add(new Read(read.span().through(index - 1), read.stretch()));
      }
    }
    certain.cutAt(index);
  }

  /** Adds an entry of an intact batch. */
  void append(LogEntry entry) {
    append(entry, stretch);
    certain.add(LogSpan.of(entry.position()));
  }

  /** Adds an intact entry of a damaged batch; it may belong to another batch. */
  void appendUncertain(LogEntry entry) {
    append(entry, NO_STRETCH);
  }

  private void append(LogEntry entry, int of) {
    removeFrom(entry.index());
    Read before = entries.peekLast();
    boolean continues =
        before != null
            && before.stretch() == of
            && before.span().last().equals(new LogPosition(entry.index() - 1, entry.term()));
    long first = continues ? entries.removeLast().span().firstIndex() : entry.index();
    entries.add(new Read(new LogSpan(entry.term(), first, entry.index()), of));
  }

  /** An intact header says that the log ended there. */
  void endsAt(LogPosition position) {
    removeFrom(position.index() + 1);
    last = position;
    if (position.index() > base.index()) {
      if (entries.isEmpty() || !entries.getLast().span().contains(position)) {
        removeFrom(position.index());
      }
      certain.add(LogSpan.of(position));
    }
  }

  /** Records are lost here: they may have replaced any entry before them. */
  void recordsAreLost() {
    certain.cutAt(0);
    stretch++;
  }

  /**
   * Returns what is known of the log. An intact entry is certain if
   *
   * <ul>
   *   <li>the next certain position is of its term: a leader writes each index of its term only
   *       once, so that a log with a position of some term holds all earlier entries of that term;
   *       or
   *   <li>a certain entry follows in its stretch: the log had both at that time, and logs that
   *       share an entry agree in all entries before it (Log Matching, Raft §5.3).
   * </ul>
   */
  LogFragments fragments(LogState state, boolean hardStateLost, LogFragments.Store store) {
    Deque<LogSpan> intact = new ArrayDeque<>();
    Deque<LogSpan> doubtful = new ArrayDeque<>();
    int vouched = NO_STRETCH;
    // Appending an entry removes those after it, so both indices and stretches ascend.
    for (Iterator<Read> reads = entries.descendingIterator(); reads.hasNext(); ) {
      Read read = reads.next();
      LogSpan span = read.span();
      boolean inStretch = read.stretch() != NO_STRETCH;
      LogSpan sure = inStretch && read.stretch() == vouched ? span : certain.implied(span);
      if (sure != null) {
        certain.add(sure);
        intact.addFirst(sure);
        vouched = inStretch ? read.stretch() : vouched;
      }
      if (!span.equals(sure)) {
        doubtful.addFirst(sure == null ? span : span.from(sure.lastIndex() + 1));
      }
    }
    return new LogFragments(
        base,
        last,
        certain.toList(),
        List.copyOf(intact),
        List.copyOf(doubtful),
        state.hardState(),
        hardStateLost,
        state.commitIndex(),
        store);
  }
}

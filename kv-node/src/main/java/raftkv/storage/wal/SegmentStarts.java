package raftkv.storage.wal;

import java.util.ArrayDeque;
import java.util.Iterator;
import raftkv.raft.LogPosition;

/**
 * Knows where the log ended when each segment was begun, to tell which segments a snapshot covers.
 * The log may begin with a segment if the snapshot covers everything before it, and no later record
 * truncates the log before it:
 *
 * <pre>
 *   segment    1          2             3                 4
 *           | 1..40 | 41..80 | 81..90, cut at 75.. | 76..130 |
 *   begins    0       40       80: cut, the log cannot begin here
 * </pre>
 *
 * <p>A reset replaces everything before it: the log may begin with the segment that holds it, once
 * the snapshot that it names is the newest. Owned by one thread at a time.
 */
final class SegmentStarts {
  /**
   * The beginning of one segment.
   *
   * @param last the log's last position when the segment was begun
   * @param neededIndex a snapshot up to this index covers everything before the segment
   * @param cut whether a later record truncates the log before this segment
   */
  private record Start(long segment, LogPosition last, long neededIndex, boolean cut) {
    Start cutAt(long index) {
      return index > last.index() ? this : new Start(segment, last, neededIndex, true);
    }

    Start resetTo(LogPosition base) {
      return new Start(segment, last, Math.min(neededIndex, base.index()), cut);
    }
  }

  /** Ascending by segment; the first is the oldest that exists. */
  private ArrayDeque<Start> starts = new ArrayDeque<>();

  /** Adds the next segment; the log's last position was {@code last}. */
  void entered(long segment, LogPosition last) {
    starts.add(new Start(segment, last, last.index(), false));
  }

  /** The newest segment truncates the log from that index on. */
  void cutAt(long index) {
    ArrayDeque<Start> marked = new ArrayDeque<>(starts.size());
    starts.forEach(start -> marked.add(start.cutAt(index)));
    starts = marked;
  }

  /** The newest segment resets the log. */
  void resetTo(LogPosition base) {
    ArrayDeque<Start> marked = new ArrayDeque<>(starts.size());
    starts.forEach(start -> marked.add(start.resetTo(base)));
    starts = marked;
  }

  /** The oldest segment that is kept. */
  long oldest() {
    return starts.getFirst().segment();
  }

  /** The log's last index when each segment was begun, oldest first. */
  long[] beginsAfter() {
    return starts.stream().mapToLong(start -> start.last().index()).toArray();
  }

  /**
   * Forgets the segments that a snapshot up to that index covers, and returns the oldest one that
   * is left. The newest segment always stays: it holds the newest hard state.
   */
  long compactTo(long throughIndex) {
    long first = oldest();
    for (Start start : starts) {
      if (!start.cut() && start.neededIndex() <= throughIndex) {
        first = start.segment();
      }
    }
    for (Iterator<Start> each = starts.iterator(); each.hasNext(); ) {
      if (each.next().segment() < first) {
        each.remove();
      }
    }
    return first;
  }
}

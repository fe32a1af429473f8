package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/**
 * The first and last committed position of each term, also for entries that the log has dropped
 * since this process started. They show whether a peer's log leads to a snapshot (safety rule
 * 5.12).
 */
final class Landmarks {
  /** The oldest terms are forgotten beyond this number. */
  static final int MAX_TERMS = 512;

  private final TreeMap<Long, LogSpan> byTerm = new TreeMap<>();

  /** Records the base of a log and its entries up to that index, which are committed. */
  void record(TermRuns terms, long throughIndex) {
    long index = Math.max(1, terms.base().index());
    while (index <= throughIndex) {
      LogSpan span = terms.spanAt(index).from(index).through(throughIndex);
      byTerm.merge(span.term(), span, Landmarks::union);
      index = span.lastIndex() + 1;
    }
    while (byTerm.size() > MAX_TERMS) {
      byTerm.pollFirstEntry();
    }
  }

  private static LogSpan union(LogSpan earlier, LogSpan later) {
    long lastIndex = Math.max(earlier.lastIndex(), later.lastIndex());
    return new LogSpan(earlier.term(), earlier.firstIndex(), lastIndex);
  }

  /** In ascending order. */
  List<LogPosition> toList() {
    List<LogPosition> positions = new ArrayList<>();
    for (LogSpan span : byTerm.values()) {
      positions.add(span.first());
      if (span.lastIndex() > span.firstIndex()) {
        positions.add(span.last());
      }
    }
    return positions;
  }
}

package raftkv.raft;

import java.util.ArrayList;
import java.util.List;

/**
 * Consecutive entries of one term, at least one. A leader writes each index of its term only once,
 * so a span means the same entries in every log (Raft §5.3).
 */
public record LogSpan(long term, long firstIndex, long lastIndex) {
  /** Checks the range. */
  public LogSpan {
    Check.that(firstIndex <= lastIndex, "a span is not empty", firstIndex, lastIndex);
  }

  /** The span of one entry. */
  public static LogSpan of(LogPosition position) {
    return new LogSpan(position.term(), position.index(), position.index());
  }

  /** The parts of these spans after that index. */
  public static List<LogSpan> after(long index, List<LogSpan> spans) {
    List<LogSpan> rest = new ArrayList<>();
    for (LogSpan span : spans) {
      if (span.lastIndex > index) {
        rest.add(span.from(index + 1));
      }
    }
    return rest;
  }

  /** This span without the entries before that index. */
  public LogSpan from(long index) {
    return new LogSpan(term, Math.max(firstIndex, index), lastIndex);
  }

  /** This span without the entries after that index. */
  public LogSpan through(long index) {
    return new LogSpan(term, firstIndex, Math.min(lastIndex, index));
  }

  public LogPosition first() {
    return new LogPosition(firstIndex, term);
  }

  public LogPosition last() {
    return new LogPosition(lastIndex, term);
  }

  public boolean contains(LogPosition position) {
    return position.term() == term
        && firstIndex <= position.index()
        && position.index() <= lastIndex;
  }
}

package raftkv.ports;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.raft.LogSpan;

/** A set of log positions, with gaps and at most one term for each index, stored as spans. */
public final class LogSpans {
  /** By last index. */
  private final TreeMap<Long, LogSpan> spans = new TreeMap<>();

  /** Adds the positions whose index is not in the set yet. */
  public void add(LogSpan span) {
    long index = nextMissing(span.firstIndex());
    while (index <= span.lastIndex()) {
      LogSpan next = from(index);
      long end =
          next == null ? span.lastIndex() : Math.min(span.lastIndex(), next.firstIndex() - 1);
      LogSpan before = spans.get(index - 1);
      if (before != null && before.term() == span.term()) {
        spans.remove(before.lastIndex());
        index = before.firstIndex();
      }
      spans.put(end, new LogSpan(span.term(), index, end));
      index = nextMissing(end + 1);
    }
  }

  /** Removes the positions from that index on. */
  public void cutAt(long index) {
    Map.Entry<Long, LogSpan> first = spans.ceilingEntry(index);
    spans.tailMap(index, true).clear();
    if (first != null && first.getValue().firstIndex() < index) {
      spans.put(index - 1, first.getValue().through(index - 1));
    }
  }

  /** The span that begins with the first position at or after that index, or null. */
  public @Nullable LogSpan from(long index) {
    Map.Entry<Long, LogSpan> next = spans.ceilingEntry(index);
    return next == null ? null : next.getValue().from(index);
  }

  /** The first index at or after that one that is not in the set. */
  public long nextMissing(long fromIndex) {
    long index = fromIndex;
    for (LogSpan span = from(index);
        span != null && span.firstIndex() == index;
        span = from(index)) {
      index = span.lastIndex() + 1;
    }
    return index;
  }

  /**
   * The prefix of a span that every log with these positions contains, or null: the entries up to
   * the last position of the same term.
   */
  public @Nullable LogSpan implied(LogSpan span) {
    LogSpan prefix = null;
    for (LogSpan known : spans.tailMap(span.firstIndex(), true).values()) {
      if (known.term() == span.term()) {
        prefix = span.through(known.lastIndex());
      }
    }
    return prefix;
  }

  /** All spans, ascending. */
  public List<LogSpan> toList() {
    return List.copyOf(spans.values());
  }
}

package raftkv.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.units.TimeSearch;

/**
 * Reads the marks that have a time, from as few segments as possible. A bucket may have moved older
 * segments to cold storage, so no answer about newer ones depends on them.
 */
final class Marks {
  private final Inventory files;

  Marks(Inventory files) {
    this.files = files;
  }

  /**
   * The first mark at or after an index.
   *
   * @param optionalIndex a segment up to this index gives null if it cannot be fetched
   */
  @Nullable Mark first(List<Segment> log, long fromIndex, long optionalIndex) throws IOException {
    for (Segment segment : log) {
      if (segment.lastIndex() <= optionalIndex && !files.tryFetch(segment.name())) {
        return null;
      }
      Mark first = current(segment).firstTimeMark(Math.max(fromIndex, startOf(segment)));
      if (first != null && first.index() <= segment.lastIndex()) {
        return first;
      }
    }
    return null;
  }

  /** The last mark, unless it is before an index. The parameters are those of {@link #first}. */
  @Nullable Mark last(List<Segment> log, long fromIndex, long optionalIndex) throws IOException {
    @Nullable Mark[] last = {null};
    for (int i = log.size() - 1; i >= 0 && last[0] == null; i--) {
      if (log.get(i).lastIndex() <= optionalIndex && !files.tryFetch(log.get(i).name())) {
        return null;
      }
      read(log.get(i), fromIndex, mark -> last[0] = mark);
    }
    return last[0];
  }

  /**
   * Finds the newest stretch of log, from one base to the next, that begins at or before a time.
   * First marks may have come from a wrong clock, so it also searches the next stretch, and the
   * earlier ones as far as they can be fetched and leave any doubt.
   */
  TimeSearch<Mark> search(List<Segment> log, List<Base> bases, long timeMillis) throws IOException {
    List<List<Segment>> stretches = stretches(log, bases);
    int found = stretches.size() - 1;
    int next = found;
    for (; found >= 0; found--) {
      Mark first = first(stretches.get(found), 0, 0);
      if (first != null && first.timeMillis() <= timeMillis) {
        break;
      }
      next = first == null ? next : found;
    }
    int from = found < 0 ? 0 : earliestCandidate(stretches, found, timeMillis);
    return searchAll(stretches.subList(from, next + 1), timeMillis);
  }

  /** Goes back until two stretches in a row begin at or before the time. */
  private int earliestCandidate(List<List<Segment>> stretches, int found, long timeMillis)
      throws IOException {
    int from = found;
    for (int inRow = 1; inRow < 2 && from > 0 && tryFetch(stretches.get(from - 1)); ) {
      Mark first = first(stretches.get(--from), 0, 0);
      if (first != null) {
        inRow = first.timeMillis() <= timeMillis ? inRow + 1 : 0;
      }
    }
    return from;
  }

  private boolean tryFetch(List<Segment> stretch) {
    return stretch.stream().allMatch(segment -> files.tryFetch(segment.name()));
  }

  private TimeSearch<Mark> searchAll(List<List<Segment>> stretches, long timeMillis)
      throws IOException {
    TimeSearch<Mark> search = new TimeSearch<>(timeMillis);
    long end = 0;
    for (List<Segment> stretch : stretches) {
      for (Segment segment : stretch) {
        // Marks that an overlap repeats would look like a clock that went back. Those of its last
        // index stay, because an idle period may follow it.
        long fromIndex = segment.firstIndex() <= end ? end : 0;
        read(segment, fromIndex, mark -> search.add(mark, mark.index(), mark.timeMillis()));
        end = segment.lastIndex();
      }
    }
    return search;
  }

  private static List<List<Segment>> stretches(List<Segment> log, List<Base> bases) {
    List<List<Segment>> stretches = new ArrayList<>();
    int start = 0;
    for (Base base : bases) {
      int end = start;
      while (end < log.size() && log.get(end).lastIndex() <= base.index()) {
        end++;
      }
      stretches.add(log.subList(start, end));
      start = end;
    }
    stretches.add(log.subList(start, log.size()));
    stretches.removeIf(List::isEmpty);
    return stretches;
  }

  private void read(Segment segment, long fromIndex, Consumer<Mark> marks) throws IOException {
    long first = Math.max(fromIndex, startOf(segment));
    current(segment)
        .read(block -> {
          Mark mark = block.mark();
          if (mark.hasTime() && mark.index() >= first && mark.index() <= segment.lastIndex()) {
            marks.accept(mark);
          }
        });
  }

  private Segment current(Segment segment) throws IOException {
    files.fetch(segment.path());
    return Chain.current(segment);
  }

  /** A segment begins with the marks of the idle period before its first entry. */
  private static long startOf(Segment segment) {
    return segment.firstIndex() - 1;
  }
}

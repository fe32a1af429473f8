package raftkv.archive;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.units.TimeSearch;

/** Reads the marks that have a time, from as few segments as possible. */
final class Marks {
  private final Inventory files;

  Marks(Inventory files) {
    this.files = files;
  }

  /** The first mark at or after an index. */
  @Nullable Mark first(List<Segment> log, long fromIndex) throws IOException {
    for (Segment segment : log) {
      Mark first = current(segment).firstTimeMark(Math.max(fromIndex, startOf(segment)));
      if (first != null && first.index() <= segment.lastIndex()) {
        return first;
      }
    }
    return null;
  }

  /** The last mark, unless it is before an index. */
  @Nullable Mark last(List<Segment> log, long fromIndex) throws IOException {
    @Nullable Mark[] last = {null};
    for (int i = log.size() - 1; i >= 0 && last[0] == null; i--) {
      read(log.get(i), fromIndex, mark -> last[0] = mark);
    }
    return last[0];
  }

  /**
   * Searches the stretches of log, from one base to the next, whose first marks surround a time.
   * Those marks may have come from a wrong clock, so it reads one more stretch on each side.
   */
  TimeSearch<Mark> search(List<Segment> log, List<Base> bases, long timeMillis) throws IOException {
    List<List<Segment>> stretches = stretches(log, bases);
    TimeSearch<Integer> rough = new TimeSearch<>(timeMillis);
    for (int i = 0; i < stretches.size(); i++) {
      Mark first = first(stretches.get(i), 0);
      if (first != null) {
        rough.add(i, first.index(), first.timeMillis());
      }
    }
    Integer before = rough.before();
    Integer after = rough.after();
    int from = before == null ? 0 : Math.max(0, before - 1);
    TimeSearch<Mark> search = new TimeSearch<>(timeMillis);
    long end = 0;
    for (List<Segment> stretch :
        stretches.subList(from, after == null ? stretches.size() : after + 1)) {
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
        .read(
            block -> {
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

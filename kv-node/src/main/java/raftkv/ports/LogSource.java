package raftkv.ports;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import raftkv.errors.StorageFailure;
import raftkv.raft.LogEntry;
import raftkv.raft.LogSpan;

/** Reads stored log entries by position. Blocks, so it is not for the loop of a running node. */
public interface LogSource {
  /** The size of a read while streaming. */
  int PAGE_BYTES = 256 << 10;

  /**
   * Reads about {@code maxBytes} from the start of a span: at least one entry, unless the first is
   * not stored.
   *
   * @throws StorageFailure if the first entry cannot be read
   */
  List<LogEntry> read(LogSpan span, int maxBytes);

  /** Streams the entries of these spans, with one page in memory at a time. */
  default Iterable<LogEntry> entries(List<LogSpan> spans) {
    return () ->
        new Iterator<>() {
          private final ArrayDeque<LogSpan> unread = new ArrayDeque<>(spans);
          private final ArrayDeque<LogEntry> page = new ArrayDeque<>();

          @Override
          public boolean hasNext() {
            return !page.isEmpty() || !unread.isEmpty();
          }

          @Override
          public LogEntry next() {
            if (page.isEmpty()) {
              LogSpan span = unread.removeFirst();
              page.addAll(read(span, PAGE_BYTES));
              long next = span.firstIndex() + page.size();
              if (next <= span.lastIndex()) {
                unread.addFirst(span.from(next));
              }
            }
            return page.removeFirst();
          }
        };
  }
}

package raftkv.raft;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * The log that a node finds at startup, which may be far larger than the heap. The core uses only
 * its outline. Iteration reads the entries from storage, and blocks.
 */
public interface StoredLog extends Iterable<LogEntry> {
  /** The position before the first entry. */
  LogPosition base();

  /** The indexes and terms of all entries, in order. */
  List<LogSpan> spans();

  /** The entries that are not commands, in order. They are few, and determine the membership. */
  List<LogEntry> controlEntries();

  /** The last entries, as far as they are in memory already. */
  List<LogEntry> cached();

  /** Streams the entries after that index. */
  Iterable<LogEntry> after(long index);

  @Override
  default Iterator<LogEntry> iterator() {
    return after(0).iterator();
  }

  /** The position of the last entry, or the base. */
  default LogPosition last() {
    List<LogSpan> spans = spans();
    return spans.isEmpty() ? base() : spans.getLast().last();
  }

  /** The number of entries. */
  default long size() {
    return last().index() - base().index();
  }

  /** Reads all entries into memory. Only for logs that are known to be small. */
  default List<LogEntry> toList() {
    List<LogEntry> all = new ArrayList<>();
    forEach(all::add);
    return all;
  }

  /** A log that is entirely in memory. */
  record InMemory(LogPosition base, List<LogEntry> cached) implements StoredLog {
    @Override
    public List<LogSpan> spans() {
      TermRuns terms = new TermRuns(base);
      cached.forEach(entry -> terms.append(entry.index(), entry.term()));
      return terms.spans();
    }

    @Override
    public List<LogEntry> controlEntries() {
      List<LogEntry> control = new ArrayList<>(cached);
      control.removeIf(entry -> entry.kind() == EntryKind.COMMAND);
      return control;
    }

    @Override
    public Iterable<LogEntry> after(long index) {
      long skipped = Math.max(0, Math.min(cached.size(), index - base.index()));
      return cached.subList((int) skipped, cached.size());
    }
  }
}

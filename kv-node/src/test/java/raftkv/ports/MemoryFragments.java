package raftkv.ports;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import raftkv.raft.EntryKind;
import raftkv.raft.HardState;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/** The entries of a damaged log, in memory. */
public final class MemoryFragments implements LogFragments.Store {
  private final Map<LogPosition, LogEntry> stored = new HashMap<>();

  public MemoryFragments(List<LogEntry> entries) {
    add(entries);
  }

  /** A log of these certain entries, which ends with the last of them. */
  public static LogFragments of(
      LogPosition base,
      List<LogEntry> entries,
      List<LogEntry> doubtful,
      HardState hardState,
      boolean hardStateLost,
      long commitIndex) {
    MemoryFragments store = new MemoryFragments(entries);
    store.add(doubtful);
    return new LogFragments(
        base,
        entries.getLast().position(),
        spans(entries),
        spans(entries),
        spans(doubtful),
        hardState,
        hardStateLost,
        commitIndex,
        store);
  }

  public static List<LogPosition> positions(List<LogSpan> spans) {
    return spans.stream()
        .flatMap(span ->
            LongStream.rangeClosed(span.firstIndex(), span.lastIndex())
                .mapToObj(index -> new LogPosition(index, span.term())))
        .toList();
  }

  private static List<LogSpan> spans(List<LogEntry> entries) {
    LogSpans spans = new LogSpans();
    entries.forEach(entry -> spans.add(LogSpan.of(entry.position())));
    return spans.toList();
  }

  @Override
  public void add(List<LogEntry> entries) {
    entries.forEach(entry -> stored.put(entry.position(), entry));
  }

  @Override
  public List<LogEntry> read(LogSpan span, int maxBytes) {
    return List.of(stored.get(span.first()));
  }

  @Override
  public List<LogEntry> controlEntries() {
    return stored.values().stream().filter(entry -> entry.kind() != EntryKind.COMMAND).toList();
  }
}

package raftkv.storage.wal;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.ports.LogStore;
import raftkv.raft.LogPosition;
import raftkv.raft.LogSpan;

/**
 * Where the entries of the present log are in its segments. The writer updates it and any thread
 * may query it; the lock is never held during I/O.
 */
final class LogIndex {
  /** By first index. None is empty. */
  private final TreeMap<Long, EntryRun> runs = new TreeMap<>();

  /** The run that the next entry may extend. */
  private @Nullable EntryRun open;

  private long durableIndex;

  /** Adds the next entry, which stays invisible until {@link #durableThrough} covers it. */
  synchronized void add(long segment, long index, long term, int offset, int sizeBytes) {
    EntryRun run = open;
    if (run == null || !run.continuesWith(segment, index, term)) {
      if (run != null) {
        run.trim();
      }
      run = new EntryRun(segment, term, index);
      runs.put(index, run);
      open = run;
    }
    run.add(offset, sizeBytes);
  }

  synchronized void durableThrough(long index) {
    durableIndex = index;
  }

  /** Forgets the entries that a truncation or reset removes. */
  synchronized void apply(LogChange change) {
    if (change.isNone()) {
      return;
    }
    long from = change.kind() == LogChange.Kind.CUT ? change.position().index() : 1;
    runs.tailMap(from, true).clear();
    if (!runs.isEmpty()) {
      runs.lastEntry().getValue().cutAt(from);
    }
    open = null;
    durableIndex = Math.min(durableIndex, from - 1);
  }

  /** Forgets the segments before that one. */
  synchronized void dropBefore(long segment) {
    runs.values().removeIf(run -> run.segment < segment);
  }

  /** See {@link LogStore#locate}. */
  synchronized long locate(LogPosition position) {
    EntryRun run = runOf(position.index(), position.term());
    return run == null ? -1 : run.locate(position.index());
  }

  /** See {@link EntryRun#slice}. Null unless the span's first entry is durable in this log. */
  synchronized @Nullable EntryRun slice(LogSpan span, int maxBytes) {
    EntryRun run = runOf(span.firstIndex(), span.term());
    return run == null ? null : run.slice(span.through(durableIndex), maxBytes);
  }

  /** See {@link LogStore#indexBefore}. */
  synchronized long indexBefore(long throughIndex, long entryBytes) {
    long index = throughIndex;
    long left = entryBytes - 1;
    for (EntryRun run : runs.headMap(throughIndex, true).descendingMap().values()) {
      long count = Math.min(index - run.firstIndex + 1, left / run.meanEntryBytes());
      index -= count;
      left -= count * run.meanEntryBytes();
      if (index >= run.firstIndex) {
        break;
      }
    }
    return index;
  }

  private @Nullable EntryRun runOf(long index, long term) {
    Map.Entry<Long, EntryRun> floor = index > durableIndex ? null : runs.floorEntry(index);
    EntryRun run = floor == null ? null : floor.getValue();
    return run != null && run.contains(index, term) ? run : null;
  }
}

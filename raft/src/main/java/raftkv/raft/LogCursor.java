package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log sequentially, for apply or for one follower. Entries that have left the cache are
 * requested through {@link Ready#loads}, one load at a time and ahead of their use. Only for
 * entries that cannot be truncated: committed ones, or those of a leader.
 */
final class LogCursor {
  private final LogEntries loaded = new LogEntries();

  /** The load in flight, which continues {@link #loaded}. */
  private @Nullable LogSpan pending;

  /** Returns entries from the start of a range, or none if they have to be loaded first. */
  List<LogEntry> read(RaftLog log, long fromIndex, long throughIndex, long maxBytes) {
    boolean jumps = fromIndex < loaded.firstIndex() || fromIndex > loaded.lastIndex() + 1;
    if (jumps || log.isCached(fromIndex)) {
      loaded.beginAt(fromIndex);
      pending = null;
    }
    if (log.isCached(fromIndex)) {
      return log.cached(fromIndex, throughIndex, maxBytes);
    }
    loaded.shrink(0, fromIndex - 1);
    return loaded.batch(fromIndex, throughIndex, maxBytes);
  }

  /**
   * Requests the entries after the loaded ones, up to that index. Called after {@link #read}. A
   * load may overlap the cache: the cache moves on meanwhile, and the reader would never reach it
   * otherwise.
   */
  void readAhead(RaftLog log, long throughIndex) {
    long next = loaded.lastIndex() + 1;
    boolean hasCapacity = loaded.heapBytes() <= log.cacheBytes() / 2;
    if (pending == null && hasCapacity && next <= throughIndex && !log.isCached(next)) {
      pending = log.requestLoad(next, throughIndex);
    }
  }

  /** Whether a read at that index has to wait for the load in flight. */
  boolean awaits(long index) {
    return pending != null && pending.firstIndex() == index;
  }

  /** Takes the result of a load, if this cursor waits for it. */
  void onLoaded(LogSpan span, List<LogEntry> entries) {
    if (span.equals(pending)) {
      pending = null;
      entries.forEach(loaded::add);
    }
  }
}

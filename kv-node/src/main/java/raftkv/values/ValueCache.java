package raftkv.values;

import java.util.ArrayDeque;
import java.util.Map;
import java.util.function.ToLongFunction;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;

/**
 * Bounds the large values in memory. A new value stays until its log entry is durable, and then
 * leaves in FIFO order. The page cache does the real caching: this one spares watches, hot keys and
 * repeated lists the trip to a worker. Owned by the loop.
 *
 * <p>The values of large lists have their own queue, in the room that the others leave. So they
 * never evict a value that was written, or loaded for a get.
 */
public final class ValueCache {
  /** A value may keep alive this fraction of its size in other bytes, which are not counted. */
  private static final int SLACK_DIVISOR = 8;

  /** The rest of a larger limit is only for lists. */
  private static final long MAX_RECENT_BYTES = 8 << 20;

  /** A list counts as repeated if it was among this many before it. */
  private static final int REMEMBERED_LISTS = 16;

  private record Unplaced(ValueHandle handle, LogPosition entry, int offsetInEntry) {}

  /** Bounded by the log's unwritten bytes. */
  private final ArrayDeque<Unplaced> unplaced = new ArrayDeque<>();

  private final Fifo recent = new Fifo();
  private final Fifo listed = new Fifo();

  /** One uncached value of each remembered list. */
  private final ArrayDeque<ValueHandle> listedOnce = new ArrayDeque<>();

  private long limitBytes;

  private static final class Fifo {
    private final ArrayDeque<ValueHandle> handles = new ArrayDeque<>();
    private long bytes;

    void add(ValueHandle handle, Bytes value) {
      if (handle.cached() == null) {
        handle.cache(value);
        track(handle);
      }
    }

    void track(ValueHandle handle) {
      handles.add(handle);
      bytes += Bytes.heapBytes(handle.length());
    }

    void trim(long maxBytes) {
      while (bytes > maxBytes) {
        ValueHandle oldest = handles.remove();
        bytes -= Bytes.heapBytes(oldest.length());
        oldest.evict();
      }
    }
  }

  /** Whether a value may stay inside its array, which it then keeps alive, instead of a copy. */
  public static boolean mayShare(Bytes value) {
    long slack = Bytes.heapBytes(value.array().length) - Bytes.heapBytes(value.length());
    return slack <= value.length() / SLACK_DIVISOR;
  }

  /** Registers a value whose bytes are part of a log entry. */
  public void written(ValueHandle handle, LogPosition entry, int offsetInEntry) {
    unplaced.add(new Unplaced(handle, entry, offsetInEntry));
  }

  /** Points new values at their log entries, as far as {@code LogStore.locate} finds those. */
  public void place(ToLongFunction<LogPosition> locations) {
    for (Unplaced next = unplaced.peek(); next != null; next = unplaced.peek()) {
      if (next.handle.location() == ValueLocation.NONE) {
        long entry = locations.applyAsLong(next.entry);
        if (entry < 0) {
          return;
        }
        next.handle.move(ValueLocation.NONE, ValueLocation.inLog(entry, next.offsetInEntry));
      }
      recent.track(unplaced.remove().handle);
    }
  }

  /** Caches a value that a worker has loaded. */
  public void add(ValueHandle handle, Bytes value) {
    recent.add(handle, value);
  }

  /**
   * Caches the values of a large list if it is repeated. The pages of an export would only evict
   * other lists, and make work for the garbage collector.
   */
  public void addListed(Map<ValueHandle, Bytes> values) {
    if (listedOnce.removeIf(values::containsKey)) {
      values.forEach(listed::add);
      trim();
      return;
    }
    values.keySet().stream()
        .filter(one -> one.cached() == null)
        .findFirst()
        .ifPresent(listedOnce::add);
    if (listedOnce.size() > REMEMBERED_LISTS) {
      listedOnce.remove();
    }
  }

  /** Evicts the oldest values until the rest fits. */
  public void trim(long maxBytes) {
    limitBytes = maxBytes;
    trim();
  }

  /** Trims to the most recent limit. */
  public void trim() {
    recent.trim(Math.min(limitBytes, MAX_RECENT_BYTES));
    listed.trim(limitBytes - recent.bytes);
  }

  /** Forgets the values of a state that was replaced. */
  public void clear() {
    unplaced.clear();
    listedOnce.clear();
    trim(0);
  }
}

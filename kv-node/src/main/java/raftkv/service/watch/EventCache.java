package raftkv.service.watch;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;

/**
 * The most recent events in one API's format, so that a change is converted once for all its
 * watchers. Owned by the loop.
 *
 * @param <E> an immutable event
 */
public final class EventCache<E> {
  /** Bounds the entries that only the cache keeps alive. */
  private static final long MAX_BYTES = 4 << 20;

  private static final long EVENT_BYTES = 384;

  /** Converts a change to an event. */
  public interface Encoder<E> {
    E encode(History.Change change, boolean withPrevious);
  }

  private record Key(History.Change change, boolean withPrevious) {
    long heapBytes() {
      KvEntry before = change.before();
      KvEntry after = change.after();
      return EVENT_BYTES
          + (before == null ? 0 : before.sizeBytes())
          + (after == null ? 0 : after.sizeBytes());
    }
  }

  private final Encoder<E> encoder;
  private final Map<Key, E> events = new LinkedHashMap<>();
  private long bytes;

  public EventCache(Encoder<E> encoder) {
    this.encoder = encoder;
  }

  /** Returns the events of the changes. */
  public List<E> eventsOf(List<History.Change> changes, boolean withPrevious) {
    List<E> found = new ArrayList<>(changes.size());
    for (History.Change change : changes) {
      found.add(events.computeIfAbsent(new Key(change, withPrevious), this::encode));
    }
    for (Iterator<Key> oldest = events.keySet().iterator(); bytes > MAX_BYTES; oldest.remove()) {
      bytes -= oldest.next().heapBytes();
    }
    return found;
  }

  private E encode(Key key) {
    E event = encoder.encode(key.change, key.withPrevious);
    bytes += key.heapBytes();
    return event;
  }
}

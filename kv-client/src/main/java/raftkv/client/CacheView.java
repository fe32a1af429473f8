package raftkv.client;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.jspecify.annotations.Nullable;

/**
 * The keys of a {@link KvCache}, exactly as the store had them at one log index. A view is
 * immutable and thread-safe. It iterates in the store's order, which is bytewise by key.
 */
public final class CacheView implements Iterable<KvEntry> {
  static final CacheView EMPTY = new CacheView(0, EntryTree.EMPTY);

  private final long index;
  private final EntryTree entries;

  CacheView(long index, EntryTree entries) {
    this.index = index;
    this.entries = entries;
  }

  /** Returns the log index: the view includes all writes up to it, and no later one. */
  public long index() {
    return index;
  }

  /** Returns the entry of a key, or null if there is none. The key includes the cache's prefix. */
  public @Nullable KvEntry get(String key) {
    return entries.get(key);
  }

  /** Returns the number of keys. */
  public int size() {
    return entries.size();
  }

  @Override
  public Iterator<KvEntry> iterator() {
    return entries.iterator();
  }

  /** Returns the entries in key order. */
  public Stream<KvEntry> stream() {
    return StreamSupport.stream(spliterator(), false);
  }

  /**
   * Returns one event for each key that differs from an older view, in key order. Its {@link
   * WatchEvent#previous} is the entry in the older view. The index of a deletion is that of this
   * view, because the exact one is not kept.
   */
  public List<WatchEvent> changesSince(CacheView older) {
    List<WatchEvent> changes = new ArrayList<>();
    entries.diff(older.entries, index, changes);
    return List.copyOf(changes);
  }

  EntryTree entries() {
    return entries;
  }

  @Override
  public String toString() {
    return size() + " keys at index " + index;
  }
}

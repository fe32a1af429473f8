package raftkv.state.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Items in numbered places. It can be captured in O(1): chunks of items belong to an epoch, like
 * the nodes of the tree (ADR 0010), and are copied when they change after a capture. Owned by the
 * loop.
 *
 * @param <T> the items. One that can change has an owner's epoch too, and is replaced by a copy
 */
public final class CapturedTable<T> {
  /** The epoch of a new table. */
  public static final long FIRST_EPOCH = 1;

  private static final int CHUNK = 128;

  private @Nullable Chunk[] chunks = new Chunk[1];

  /** Items, chunks and the array of chunks may be changed in place if they belong to this epoch. */
  private long epoch = FIRST_EPOCH;

  private long chunksEpoch = FIRST_EPOCH;
  private int[] free = new int[CHUNK];
  private int freeCount;
  private int used;

  private static final class Chunk {
    final long epoch;
    final @Nullable Object[] items;

    Chunk(long epoch, @Nullable Object[] items) {
      this.epoch = epoch;
      this.items = items;
    }
  }

  /** The items at one log index. Immutable; for any thread. */
  public static final class View<T> {
    private final @Nullable Chunk[] chunks;

    private View(@Nullable Chunk[] chunks) {
      this.chunks = chunks;
    }

    /** Returns the items in the order of their places, which differs between nodes. */
    @SuppressWarnings("unchecked") // only a table creates a view of its own items
    public List<T> all() {
      List<T> all = new ArrayList<>();
      for (Chunk chunk : chunks) {
        if (chunk != null) {
          for (Object item : chunk.items) {
            if (item != null) {
              all.add((T) item);
            }
          }
        }
      }
      return all;
    }
  }

  /** The epoch of the items that may be changed in place. */
  public long epoch() {
    return epoch;
  }

  /** Adds an item and returns its place. */
  public int add(T item) {
    int place = freeCount > 0 ? free[--freeCount] : used++;
    put(place, item);
    return place;
  }

  /** Replaces the item at the place by its new version. */
  public void replace(int place, T item) {
    put(place, item);
  }

  /** Removes the item and frees its place. */
  public void remove(int place) {
    put(place, null);
    if (freeCount == free.length) {
      free = Arrays.copyOf(free, 2 * free.length);
    }
    free[freeCount++] = place;
  }

  /** Captures the items. After this, they are copied before they change. */
  public View<T> capture() {
    epoch++;
    return new View<>(chunks);
  }

  private void put(int place, @Nullable T item) {
    int number = place / CHUNK;
    if (chunksEpoch != epoch || number >= chunks.length) {
      chunks = Arrays.copyOf(chunks, number < chunks.length ? chunks.length : 2 * chunks.length);
      chunksEpoch = epoch;
    }
    Chunk chunk = chunks[number];
    if (chunk == null) {
      chunk = new Chunk(epoch, new Object[CHUNK]);
      chunks[number] = chunk;
    } else if (chunk.epoch != epoch) {
      chunk = new Chunk(epoch, chunk.items.clone());
      chunks[number] = chunk;
    }
    chunk.items[place % CHUNK] = item;
  }
}

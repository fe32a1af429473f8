package raftkv.state.image;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ValueHandle;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.state.store.KvView;

/**
 * Lists every version with a {@link ValueHandle} in a captured state, including those that are only
 * held for watches. Each batch takes bounded work, and may be empty.
 */
public final class LargeEntries<T> implements Iterator<List<T>> {
  private static final int BATCH_ENTRIES = 4_096;

  private final KvView entries;
  private final History.View history;
  private final BiFunction<KvEntry, ValueHandle, T> mapper;
  private byte @Nullable [] nextKey = {};
  private long nextChange;
  private int visited;

  public LargeEntries(
      KvView entries, History.View history, BiFunction<KvEntry, ValueHandle, T> mapper) {
    this.entries = entries;
    this.history = history;
    this.mapper = mapper;
    this.nextChange = history.firstHeld;
  }

  @Override
  public boolean hasNext() {
    return nextKey != null || nextChange < history.end;
  }

  @Override
  public List<T> next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    List<T> batch = new ArrayList<>();
    visited = 0;
    if (nextKey != null && entries.scan(nextKey, entry -> visitCurrent(entry, batch))) {
      nextKey = null;
    }
    while (visited < BATCH_ENTRIES && nextChange < history.end) {
      visit(history.at(nextChange++).before(), batch);
    }
    return batch;
  }

  private boolean visitCurrent(KvEntry entry, List<T> batch) {
    if (visited == BATCH_ENTRIES) {
      nextKey = entry.keyArray();
      return false;
    }
    visit(entry, batch);
    return true;
  }

  private void visit(@Nullable KvEntry entry, List<T> batch) {
    visited++;
    ValueHandle handle = entry == null ? null : entry.handle();
    if (entry != null && handle != null) {
      batch.add(mapper.apply(entry, handle));
    }
  }
}

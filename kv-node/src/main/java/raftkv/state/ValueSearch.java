package raftkv.state;

import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvEntry;
import raftkv.state.store.History;
import raftkv.state.store.KvView;
import raftkv.values.ValueHandle;

/**
 * Searches the large values that a command may read. It covers every branch, because entries that
 * are not applied yet can change which one is taken. For one search.
 */
final class ValueSearch {
  /** Bounds the time on the loop. Values beyond it are not found. */
  private static final int MAX_VISITS = 1 << 17;

  private final KvView entries;
  private final History.View history;
  private final Predicate<ValueHandle> wanted;
  private int visits;
  private @Nullable Bytes found;

  ValueSearch(KvView entries, History.View history, Predicate<ValueHandle> wanted) {
    this.entries = entries;
    this.history = history;
    this.wanted = wanted;
  }

  /** Returns the key of a wanted value, or null. */
  @Nullable Bytes keyReadBy(KvCommand.Operation operation) {
    operation.rangesRead(this::search);
    return found;
  }

  private void search(KeyRange range, long revision) {
    entries.scan(range.from(), entry -> range.contains(entry.keyArray()) && visit(entry, range));
    long number = revision == 0 ? history.end : history.numberOf(revision + 1);
    while (number < history.end && visit(history.at(number).before(), range)) {
      number++;
    }
  }

  /** Returns whether the search continues. */
  private boolean visit(@Nullable KvEntry entry, KeyRange range) {
    ValueHandle handle = entry == null ? null : entry.handle();
    if (entry != null
        && handle != null
        && wanted.test(handle)
        && range.contains(entry.keyArray())) {
      found = entry.key();
    }
    return found == null && ++visits < MAX_VISITS;
  }
}

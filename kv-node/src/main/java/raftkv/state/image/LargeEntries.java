package raftkv.state.image;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateHash;
import raftkv.ports.StoredValue;
import raftkv.ports.ValueIndex;
import raftkv.raft.Bytes;
import raftkv.state.model.ItemHash;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvValue;
import raftkv.state.store.History;
import raftkv.state.store.KvView;
import raftkv.values.ValueHandle;
import raftkv.values.ValueVersion;

/**
 * Every version with a {@link ValueHandle} in a captured state, including those that are only held
 * for watches.
 */
final class LargeEntries implements ValueIndex {
  private static final int BATCH_ENTRIES = 4_096;

  private final KvView entries;
  private final History.View history;

  LargeEntries(KvView entries, History.View history) {
    this.entries = entries;
    this.history = history;
  }

  /** Lists all handles. Each batch takes bounded work, and may be empty. */
  Iterator<List<ValueHandle>> handles() {
    return new Iterator<>() {
      private Cursor cursor = Cursor.START;

      @Override
      public boolean hasNext() {
        return !cursor.isAtEnd();
      }

      @Override
      public List<ValueHandle> next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        List<ValueHandle> batch = new ArrayList<>();
        cursor = scan(cursor, value -> batch.add(value.handle()));
        return batch;
      }
    };
  }

  @Override
  public Cursor scan(Cursor from, Predicate<StoredValue> visitor) {
    Step step = new Step(visitor);
    Bytes key = from.key();
    if (key != null && !entries.scan(KvEntry.exact(key), step::visitCurrent)) {
      return new Cursor(step.nextKey, 0, 0);
    }
    long end = key == null ? from.endChange() : history.end;
    long next = Math.max(from.change(), history.firstHeld);
    while (step.left > 0 && next < end) {
      step.visit(history.at(next++).before());
    }
    return new Cursor(null, next, end);
  }

  @Override
  public Map<ValueVersion, ValueHandle> find(List<ValueVersion> versions) {
    Map<ValueVersion, ValueHandle> found = new HashMap<>();
    Set<ValueVersion> missing = new HashSet<>(versions);
    for (ValueVersion version : versions) {
      collect(entries.get(KvEntry.exact(version.key())), missing, found);
    }
    Set<Long> revisions = new HashSet<>(versions.stream().map(ValueVersion::revision).toList());
    for (long number = history.end - 1;
        number >= history.firstHeld && !missing.isEmpty();
        number--) {
      KvEntry replaced = history.at(number).before();
      if (replaced != null && revisions.contains(replaced.modIndex())) {
        collect(replaced, missing, found);
      }
    }
    return found;
  }

  private static void collect(
      @Nullable KvEntry entry, Set<ValueVersion> missing, Map<ValueVersion, ValueHandle> found) {
    StoredValue value = Large.of(entry);
    if (value != null && missing.remove(value.version())) {
      found.put(value.version(), value.handle());
    }
  }

  /** One call of {@link #scan}. */
  private static final class Step {
    private final Predicate<StoredValue> visitor;
    private int left = BATCH_ENTRIES;
    private Bytes nextKey = Bytes.EMPTY;

    Step(Predicate<StoredValue> visitor) {
      this.visitor = visitor;
    }

    boolean visitCurrent(KvEntry entry) {
      if (left == 0) {
        nextKey = entry.key();
        return false;
      }
      visit(entry);
      return true;
    }

    void visit(@Nullable KvEntry entry) {
      StoredValue value = Large.of(entry);
      left = value == null || visitor.test(value) ? left - 1 : 0;
    }
  }

  record Large(KvEntry entry, ValueHandle handle) implements StoredValue {
    static @Nullable Large of(@Nullable KvEntry entry) {
      ValueHandle handle = entry == null ? null : entry.handle();
      return entry == null || handle == null ? null : new Large(entry, handle);
    }

    @Override
    public ValueVersion version() {
      return new ValueVersion(entry.key(), entry.modIndex());
    }

    @Override
    public StateHash entryHash() {
      return new StateHash(entry.hashHigh(), entry.hashLow());
    }

    @Override
    public StateHash entryHashWith(byte[] value) {
      ItemHash hash =
          KvEntry.hash(
              entry.key(),
              new KvValue(entry.valueKind(), Bytes.wrap(value)),
              new KvEntry.Versions(entry.createIndex(), entry.modIndex(), entry.version()),
              entry.lease());
      return new StateHash(hash.high(), hash.low());
    }
  }
}

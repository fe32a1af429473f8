package raftkv.state.store;

import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;

/**
 * The entries at one log index, in unsigned byte order of their keys. A captured view never changes
 * and is readable by any thread.
 */
public final class KvView implements EntrySource {
  /** The work of undoing a change, which copies a path of the tree. Visiting a key takes 1. */
  public static final int UNITS_PER_UNDO = 4;

  private static final byte[] FIRST_KEY = {};

  /** Scanning a range for its changed keys pays off from this many changes for each of its keys. */
  private static final int MIN_CHANGES_PER_KEY = 8;

  private final Node root;

  KvView(Node root) {
    this.root = root;
  }

  /** The number of entries. */
  public long count() {
    return root.count();
  }

  /** The number of keys with a prefix, in logarithmic time. */
  public long count(Bytes prefix) {
    return count(KeyRange.prefix(prefix));
  }

  @Override
  public long count(KeyRange range) {
    if (range.isEmpty()) {
      return 0;
    }
    if (range.isOneKey()) {
      return root.get(range.from()) == null ? 0 : 1;
    }
    byte[] end = range.end();
    return (end == null ? root.count() : root.rank(end)) - root.rank(range.from());
  }

  /** The entry of a key, or null. */
  public @Nullable KvEntry get(Bytes key) {
    return get(KvEntry.exact(key));
  }

  @Override
  public @Nullable KvEntry get(byte[] key) {
    return root.get(key);
  }

  @Override
  public boolean scan(KeyRange range, boolean descending, Visitor visitor) {
    Within within = new Within(count(range), visitor);
    if (descending) {
      root.scanDown(range.end(), within);
    } else {
      root.scan(range.from(), within);
    }
    return !within.ended;
  }

  /** Ends a scan at the border of a range. Counting is much faster than comparing each key. */
  private static final class Within implements Visitor {
    private final Visitor visitor;
    private long remaining;

    /** Whether the visitor ended the scan, not the range. */
    boolean ended;

    Within(long count, Visitor visitor) {
      this.remaining = count;
      this.visitor = visitor;
    }

    @Override
    public boolean visit(KvEntry entry) {
      if (remaining == 0) {
        return false;
      }
      remaining--;
      ended = !visitor.visit(entry);
      return !ended;
    }
  }

  /**
   * Returns the entries after an earlier index, by undoing the changes since. The result shares the
   * untouched nodes with this view, and is valid as long as this view is.
   *
   * <p>Most changes are usually outside the range, and their entries have long left the CPU's
   * caches. They are skipped by hash. That misses no key: going backwards, the first change of each
   * is either its entry in this view, or a delete.
   *
   * @param history the changes up to this view
   * @param range the keys to roll back. The result must not be read outside it
   * @param spend receives the units of work of each change that is not skipped, before that work
   */
  public KvView rolledBack(History.View history, long index, KeyRange range, LongConsumer spend) {
    KvStore past = new KvStore(root);
    long first = history.numberOf(index + 1);
    boolean isNarrow = isNarrow(count(range), history.end - first);
    KeyFilter changed = isNarrow ? keysWrittenAfter(index, range) : KeyFilter.full();
    history.visitBackwards(
        first,
        changed,
        change -> {
          KvEntry before = change.before();
          boolean hasEarlierChange = before != null && before.modIndex() > index;
          boolean isIrrelevant =
              (hasEarlierChange && change.after() != null) || !range.contains(change.key());
          spend.accept(isIrrelevant || hasEarlierChange ? 1 : UNITS_PER_UNDO);
          if (isIrrelevant) {
            return;
          }
          if (hasEarlierChange) {
            changed.add(change.key());
          } else if (before == null) {
            past.remove(change.key());
          } else {
            past.put(before);
          }
        });
    return past.current();
  }

  /** Whether {@link #rolledBack} skips changes by hash, for a range of that many keys. */
  public static boolean isNarrow(long keys, long changes) {
    return keys < changes / MIN_CHANGES_PER_KEY;
  }

  private KeyFilter keysWrittenAfter(long index, KeyRange range) {
    KeyFilter keys = KeyFilter.empty();
    scan(
        range,
        false,
        entry -> {
          if (entry.modIndex() > index) {
            keys.add(entry.keyArray());
          }
          return true;
        });
    return keys;
  }

  /** Returns a view of these entries alone. Their keys have to ascend. */
  public static KvView of(List<KvEntry> ascending) {
    return KvStore.bulkLoad(ascending).current();
  }

  /** Visits all entries. */
  public void scan(Visitor visitor) {
    root.scan(FIRST_KEY, visitor);
  }

  /** Visits entries from the key on. Returns true if the visitor accepted all of them. */
  public boolean scan(byte[] from, Visitor visitor) {
    return root.scan(from, visitor);
  }
}

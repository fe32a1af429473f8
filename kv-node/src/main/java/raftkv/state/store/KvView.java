package raftkv.state.store;

import java.util.List;
import java.util.function.Consumer;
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
   * @param history the changes up to this view
   * @param range the keys to roll back. The result must not be read outside it
   * @param spend receives the units of work, before that work
   */
  public KvView rolledBack(History.View history, long index, KeyRange range, LongConsumer spend) {
    KvStore past = new KvStore(root);
    long first = history.numberOf(index + 1);
    if (isNarrow(count(range), history.end - first)) {
      RangeChanges changes = new RangeChanges(history, first, range, spend);
      Consumer<History.Change> follow = changes::follow;
      scan(
          range,
          false,
          entry -> {
            if (entry.modIndex() > index) {
              changes.addWriteOf(entry);
            }
            return true;
          });
      changes.visitBackwards(change -> undo(change, index, range, past, spend, follow));
    } else {
      for (long number = history.end - 1; number >= first; number--) {
        undo(history.at(number), index, range, past, spend, _ -> {});
      }
    }
    return past.current();
  }

  /** Only a key's first change after the index is undone. Later ones lead to it. */
  private static void undo(
      History.Change change,
      long index,
      KeyRange range,
      KvStore past,
      LongConsumer spend,
      Consumer<History.Change> follow) {
    KvEntry before = change.before();
    if (before != null && before.modIndex() > index) {
      spend.accept(1);
      follow.accept(change);
    } else if (!range.contains(change.key())) {
      spend.accept(1);
    } else {
      spend.accept(UNITS_PER_UNDO);
      if (before == null) {
        past.remove(change.key());
      } else {
        past.put(before);
      }
    }
  }

  /** Whether {@link #rolledBack} skips other keys' changes, for a range of that many keys. */
  public static boolean isNarrow(long keys, long changes) {
    return keys < changes / MIN_CHANGES_PER_KEY;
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

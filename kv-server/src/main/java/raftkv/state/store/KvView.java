package raftkv.state.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.KvLimits;
import raftkv.state.model.KvPage;
import raftkv.state.model.ListQuery;

/**
 * The entries at one log index, in unsigned byte order of their keys. A captured view never changes
 * and is readable by any thread.
 */
public final class KvView implements EntrySource {
  private static final byte[] FIRST_KEY = {};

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
    Within within = new Within(range, visitor);
    if (descending) {
      root.scanDown(range.end(), within);
    } else {
      root.scan(range.from(), within);
    }
    return !within.ended;
  }

  /** Ends a scan at the border of a range. */
  private static final class Within implements Visitor {
    private final KeyRange range;
    private final Visitor visitor;

    /** Whether the visitor ended the scan, not the range. */
    boolean ended;

    Within(KeyRange range, Visitor visitor) {
      this.range = range;
      this.visitor = visitor;
    }

    @Override
    public boolean visit(KvEntry entry) {
      if (!range.contains(entry.keyArray())) {
        return false;
      }
      ended = !visitor.visit(entry);
      return !ended;
    }
  }

  /**
   * Returns the entries after an earlier index, by undoing the changes since. The result shares the
   * untouched nodes with this view, and is valid as long as this view is.
   *
   * @param history the changes up to this view, which must be one of the live store
   */
  public KvView rolledBack(History.View history, long index) {
    KvStore past = new KvStore(root);
    long first = history.numberOf(index + 1);
    for (long number = history.end - 1; number >= first; number--) {
      History.Change change = history.at(number);
      KvEntry before = change.before();
      if (before == null) {
        past.remove(change.key());
      } else {
        past.put(before);
      }
    }
    return past.current();
  }

  /** Visits all entries. */
  public void scan(Visitor visitor) {
    root.scan(FIRST_KEY, visitor);
  }

  /** Visits entries from the key on. Returns true if the visitor accepted all of them. */
  public boolean scan(byte[] from, Visitor visitor) {
    return root.scan(from, visitor);
  }

  /**
   * Returns a page of entries. The first entry is included even if it exceeds the limit on bytes.
   *
   * @param limits the cluster's limits on pages
   */
  public KvPage list(ListQuery query, KvLimits limits) {
    PageBuilder page = new PageBuilder(query, limits);
    root.scan(page.from(), page);
    return new KvPage(page.entries, page.hasMore);
  }

  private static final class PageBuilder implements Visitor {
    final List<KvEntry> entries = new ArrayList<>();
    boolean hasMore;

    private final ListQuery query;
    private final byte[] prefix;
    private final int maxEntries;
    private final long maxBytes;
    private long bytes;

    PageBuilder(ListQuery query, KvLimits limits) {
      this.query = query;
      this.prefix = KvEntry.exact(query.prefix());
      this.maxEntries = Math.min(query.maxEntries(), limits.maxPageEntries());
      this.maxBytes = limits.maxPageBytes();
    }

    /**
     * The start of the page: the prefix, or the smallest key after the last one of the previous
     * page.
     */
    byte[] from() {
      Bytes after = query.after();
      if (after == null) {
        return prefix;
      }
      byte[] next = Arrays.copyOf(after.toByteArray(), after.length() + 1);
      return Arrays.compareUnsigned(next, prefix) > 0 ? next : prefix;
    }

    @Override
    public boolean visit(KvEntry entry) {
      if (!startsWithPrefix(entry.keyArray())) {
        return false;
      }
      long size =
          switch (query.counted()) {
            case KEYS -> entry.keyArray().length;
            case KEYS_AND_VALUES -> entry.sizeBytes();
          };
      hasMore = entries.size() == maxEntries || (!entries.isEmpty() && bytes + size > maxBytes);
      if (!hasMore) {
        entries.add(entry);
        bytes += size;
      }
      return !hasMore;
    }

    private boolean startsWithPrefix(byte[] key) {
      return key.length >= prefix.length
          && Arrays.equals(key, 0, prefix.length, prefix, 0, prefix.length);
    }
  }
}

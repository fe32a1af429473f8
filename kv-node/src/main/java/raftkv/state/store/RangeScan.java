package raftkv.state.store;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;

/**
 * Collects one page of a range. Every read of several keys uses it: lists, ranges, range streams
 * and transactions. {@link RangeQuery#after} resumes the scan, at the same revision if the source
 * is.
 */
public final class RangeScan implements EntrySource.Visitor {
  private final RangeQuery query;
  private final Comparator<KvEntry> order;
  private final long limit;
  private final long maxBytes;
  private final List<KvEntry> found = new ArrayList<>();
  private long bytes;
  private boolean hasMore;

  /**
   * Creates an empty page.
   *
   * @param maxBytes the limit on keys and values of a page in key order. The first entry is
   *     included even if it is larger
   */
  public RangeScan(RangeQuery query, long maxBytes) {
    this.query = query;
    this.order = comparator(query.order());
    this.limit = query.limit() == 0 ? Long.MAX_VALUE : query.limit();
    this.maxBytes = maxBytes;
  }

  /** Fills the page from a source. */
  public RangeResult read(EntrySource source) {
    if (query.content() != RangeQuery.Content.COUNT) {
      source.scan(query.range(), isInKeyOrder() && query.order().descending(), this);
    }
    return result(source.count(query.range()));
  }

  @Override
  public boolean visit(KvEntry entry) {
    if (!query.filter().accepts(entry)) {
      return true;
    }
    if (!isInKeyOrder()) {
      offer(entry);
      return true;
    }
    bytes +=
        query.content() == RangeQuery.Content.KEYS ? entry.keyArray().length : entry.sizeBytes();
    hasMore = found.size() == limit || (!found.isEmpty() && bytes > maxBytes);
    if (!hasMore) {
      found.add(entry);
    }
    return !hasMore;
  }

  /**
   * Holds at most twice the limit. After the first trim, most entries cost one comparison with the
   * last one that was kept. Each waiter for a lock reads its whole queue in this way.
   */
  private void offer(KvEntry entry) {
    if (hasMore && order.compare(entry, found.get((int) limit - 1)) >= 0) {
      return;
    }
    found.add(entry);
    if (found.size() - limit >= limit) {
      sortAndTrim();
    }
  }

  /** Returns the page of the visited entries, out of {@code count} in the whole range. */
  public RangeResult result(long count) {
    if (!isInKeyOrder()) {
      sortAndTrim();
    }
    return new RangeResult(found, count, hasMore);
  }

  private boolean isInKeyOrder() {
    return query.order().by() == RangeQuery.By.KEY;
  }

  /** The sort is stable, so equal entries stay in key order. */
  private void sortAndTrim() {
    found.sort(order);
    if (found.size() > limit) {
      found.subList((int) limit, found.size()).clear();
      hasMore = true;
    }
  }

  private static Comparator<KvEntry> comparator(RangeQuery.Order order) {
    Comparator<KvEntry> ascending =
        switch (order.by()) {
          case KEY -> (a, b) -> Arrays.compareUnsigned(a.keyArray(), b.keyArray());
          case VERSION -> (a, b) -> Long.compare(a.version(), b.version());
          case CREATE_INDEX -> (a, b) -> Long.compare(a.createIndex(), b.createIndex());
          case MOD_INDEX -> (a, b) -> Long.compare(a.modIndex(), b.modIndex());
          case VALUE -> (a, b) -> Arrays.compareUnsigned(a.valueArray(), b.valueArray());
        };
    return order.descending() ? ascending.reversed() : ascending;
  }
}

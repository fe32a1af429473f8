package raftkv.state.store;

import org.jspecify.annotations.Nullable;
import raftkv.state.model.Compare;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvEntry;
import raftkv.state.model.RangeQuery;
import raftkv.state.model.RangeResult;

/** Entries that can be read: those of now, of an earlier index, or of a transaction. */
public interface EntrySource {
  /** Called for entries in the order of the scan. */
  interface Visitor {
    /** Receives an entry. Returns false to end the scan. */
    boolean visit(KvEntry entry);
  }

  /** The entry of a key, or null. */
  @Nullable KvEntry get(byte[] key);

  /** Visits the entries of a range by key. Returns false if the visitor ended the scan. */
  boolean scan(KeyRange range, boolean descending, Visitor visitor);

  /** The number of entries in the range. */
  long count(KeyRange range);

  /** Reads a range. */
  default RangeResult range(RangeQuery query) {
    return new RangeScan(query, Long.MAX_VALUE).read(this);
  }

  /**
   * Whether the condition holds.
   *
   * @see Compare
   */
  default boolean holds(Compare condition) {
    if (condition.range().isOneKey()) {
      return condition.holds(get(condition.range().from()));
    }
    return count(condition.range()) == 0
        ? condition.holds(null)
        : scan(condition.range(), false, condition::holds);
  }
}

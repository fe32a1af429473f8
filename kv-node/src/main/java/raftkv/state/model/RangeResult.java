package raftkv.state.model;

import java.util.AbstractList;
import java.util.Collections;
import java.util.List;
import raftkv.raft.Bytes;

/**
 * The selected entries of a range.
 *
 * @param entries the entries, at most as many as the limit; empty if only the count was asked for
 * @param count the number of entries in the range, whatever limit and filters say
 * @param hasMore whether the limit cut entries off
 */
public record RangeResult(List<KvEntry> entries, long count, boolean hasMore) {
  /** Takes over the list, which may have millions of entries. */
  public RangeResult {
    entries = Collections.unmodifiableList(entries);
  }

  /** The key of the last entry. There must be one. */
  public Bytes lastKey() {
    return entries.getLast().key();
  }

  /** The same result with empty values. Entries are made when they are read. */
  RangeResult withoutValues() {
    List<KvEntry> keys =
        new AbstractList<>() {
          @Override
          public KvEntry get(int index) {
            return entries.get(index).withoutValue();
          }

          @Override
          public int size() {
            return entries.size();
          }
        };
    return new RangeResult(keys, count, hasMore);
  }
}

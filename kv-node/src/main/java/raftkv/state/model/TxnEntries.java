package raftkv.state.model;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.values.ValuesNotLoaded;

/**
 * The entries as a transaction sees them. Its changes stay apart until {@link #commit}, so that a
 * rejected transaction has no effect.
 */
public interface TxnEntries {
  /** Whether a condition holds for the state before the transaction. */
  boolean holdsBefore(Compare condition) throws Rejection;

  /** The entry of a key, or null. */
  @Nullable KvEntry get(Bytes key);

  /**
   * Reads a range.
   *
   * @param atIndex an earlier index; 0 for the present state with the changes of the transaction
   */
  RangeResult range(RangeQuery query, long atIndex) throws Rejection;

  /**
   * Stores a value.
   *
   * @param value null to keep the value of an existing key
   * @param lease the key's lease, or {@link KvEntry#NO_LEASE}
   * @return the new entry
   */
  KvEntry put(Bytes key, @Nullable KvValue value, long lease) throws Rejection;

  /** Announces that these values are read. Throws {@link ValuesNotLoaded} if any is missing. */
  void requireValues(List<KvEntry> read) throws Rejection;

  /** Deletes the keys of a range and returns their entries in key order. */
  List<KvEntry> remove(KeyRange range) throws Rejection;

  /**
   * Grants a lease for a single key. It goes when its key leaves it.
   *
   * @return the id of the lease
   */
  long ownLease(long ttlMillis) throws Rejection;

  /** Makes the changes in the order of the operations. */
  void commit();
}

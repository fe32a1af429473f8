package raftkv.state.model;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/** Gives a command access to the entries while it is applied. */
public interface Entries {
  /** The index of the applied log entry. */
  long index();

  /**
   * The level of the state. Replicas of different versions and replayed logs must agree, so a
   * command's result at a released level never changes.
   */
  int level();

  /** The index of the newest change, this one included. Requires level 2. */
  long newestChange();

  /** The entry of a key, or null. */
  @Nullable KvEntry get(Bytes key);

  /**
   * Stores a value.
   *
   * @param current what {@link #get} returned for the key
   * @return the new entry
   */
  KvEntry put(Bytes key, @Nullable KvEntry current, KvValue value);

  /** Removes an entry that {@link #get} returned. */
  void remove(KvEntry current);

  /** Begins a transaction. Nothing else may change before it is committed. */
  TxnEntries begin();

  Leases leases();

  /** Requires level 3. */
  Accounts accounts();

  /** Forgets the history in front of the index. */
  void compact(long oldest) throws Rejection;

  /** Raises the state to at least that level. The limits of the first raise stay in force. */
  void raise(int level, ModelLimits limits);

  /** Changes some limits. Requires level 3. */
  void setLimits(OnlineLimits change);

  /** Drops the changes before the index, except a small newest revision. */
  void trimHistory(long oldest);
}

package raftkv.state.image;

import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;
import raftkv.state.auth.AuthSettings;
import raftkv.state.auth.Role;
import raftkv.state.auth.User;
import raftkv.state.lease.Lease;
import raftkv.state.model.KvEntry;
import raftkv.state.model.SessionKind;

/** Receives the items of a captured state while it is read, for tools that print a snapshot. */
public interface StateListener {
  void entry(KvEntry entry);

  /** The switch and the token keys, if the state has ever had a user or role. */
  default void authentication(AuthSettings settings) {}

  default void user(User user) {}

  default void role(Role role) {}

  /** A lease. */
  default void lease(Lease lease) {}

  /**
   * A change of the history.
   *
   * @param before the entry before it; null if the key did not exist
   */
  default void change(long index, byte[] key, @Nullable KvEntry before) {}

  /** A session. Its completed requests follow. */
  default void session(SessionFacts session) {}

  /** A completed request of the last session. */
  default void completed(CompletedFacts done) {}

  /**
   * A session.
   *
   * @param floor sequence numbers up to this one are forgotten
   * @param highest the highest sequence number answered or sealed
   */
  record SessionFacts(
      Bytes clientId,
      SessionKind kind,
      long createIndex,
      long lastUsedIndex,
      long floor,
      long highest) {}

  /**
   * A completed request.
   *
   * @param index the index of the entry that answered or sealed it
   * @param what "stored" with its answer, "dropped" without, or "sealed"
   */
  record CompletedFacts(long seqNum, long index, String what) {}
}

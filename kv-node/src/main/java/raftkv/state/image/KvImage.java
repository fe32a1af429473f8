package raftkv.state.image;

import org.jspecify.annotations.Nullable;
import raftkv.ports.StateHash;
import raftkv.ports.StateImage;
import raftkv.raft.Membership;
import raftkv.state.auth.AuthState;
import raftkv.state.lease.LeaseTable;
import raftkv.state.model.KvLimits;
import raftkv.state.model.ModelLimits;
import raftkv.state.sessions.Sessions;
import raftkv.state.store.HashSum;
import raftkv.state.store.History;
import raftkv.state.store.KvStore;

/**
 * A state read from a snapshot.
 *
 * @param parts the contents for a state machine; null if the state was only checked
 */
public record KvImage(
    long index, StateHash hash, Membership membership, KvLimits limits, @Nullable Parts parts)
    implements StateImage {
  /**
   * Entries and sessions, and the hash that they update. They belong to one state machine.
   *
   * @param model what level 2 adds; null at level 1
   */
  public record Parts(KvStore store, Sessions sessions, HashSum sum, @Nullable Model model) {}

  /** Leases, history and users. */
  public record Model(
      int level, ModelLimits limits, LeaseTable leases, History history, AuthState auth) {}
}

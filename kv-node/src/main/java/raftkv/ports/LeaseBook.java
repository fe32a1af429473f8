package raftkv.ports;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * The leases of the replicated state, for the leader, which counts their time. Owned by the loop.
 * All nodes have the same leases after the same index; none of them knows what time it is.
 */
public interface LeaseBook {
  /**
   * A lease.
   *
   * @param grantIndex the index of its grant, which tells it from an earlier lease with the same id
   * @param ttlMillis the time without a keep-alive after which it ends
   * @param leftMillis what was left when a leader last stored it, less the ticks since; {@code
   *     ttlMillis} if none did
   */
  record Lease(long id, long grantIndex, long ttlMillis, long leftMillis) {}

  /** Told of each change while entries are applied. */
  interface Listener {
    void granted(Lease lease);

    void gone(long id);
  }

  /** Sets the listener. */
  void follow(Listener listener);

  /** Up to {@code limit} leases by ascending id, starting at {@code fromId}. */
  List<Lease> page(long fromId, int limit);

  int count();

  /** The number of leases above which apply rejects a grant, whatever the heap. */
  int maxCount();

  /** The number of leases that are stored with less than their full TTL. */
  int silentCount();

  /** The lease with the id, or null. */
  @Nullable Lease find(long id);

  /** The number of keys that end with a lease. */
  int keyCount(long id);

  /** The command that ends these leases. */
  Bytes endCommand(List<Lease> leases);

  /**
   * The command that stores {@code leftMillis} of these leases. It first counts all silent leases
   * down by {@code elapsedMillis}.
   */
  Bytes timesCommand(long elapsedMillis, List<Lease> leases);
}

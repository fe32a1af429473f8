package raftkv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A lock that this client holds. If the client cannot reach the cluster for one TTL, the lock
 * expires and passes to the next waiter.
 *
 * <pre>{@code
 * try (Lock lock = client.lock("jobs/cleanup")) {
 *   storage.deleteOldFiles(lock.token());
 * }
 * }</pre>
 *
 * <p>A paused process may not notice in time that it has lost the lock. The protected resource
 * should therefore remember the highest fencing {@link #token} it has seen, and reject lower ones.
 * For keys in the store, {@link #guard} does that.
 */
public final class Lock implements AutoCloseable {
  private final LockAttempt.Place place;

  Lock(LockAttempt.Place place) {
    this.place = place;
  }

  /** The name of the lock. */
  public String name() {
    return place.name();
  }

  /** The holder's key. It is deleted when the lock is released or lost. */
  public String key() {
    return place.key();
  }

  /** The fencing token: the create index of the key, higher than that of each earlier holder. */
  public long token() {
    return place.token();
  }

  /**
   * Returns a condition that holds only while this client has the lock. A transaction with it
   * cannot take effect after the lock has passed on, however long this process was paused:
   *
   * <pre>{@code
   * client.txn(Txn.when(lock.guard()).then(TxnOperation.put("report", text))).succeeded()
   * }</pre>
   */
  public Compare guard() {
    return Compare.number(
        KeyRange.key(key()), Compare.Property.CREATE_INDEX, Compare.Relation.EQUAL, token());
  }

  /**
   * Whether this client holds the lock. Turns false before the lease can expire, but only shortly
   * after another client deletes the key or revokes the lease. See {@link Lease#isAlive}.
   */
  public boolean isHeld() {
    return place.lease().isAlive();
  }

  /**
   * The minimum time until the lock expires, as in {@link Lease#remaining}; zero once it has ended.
   */
  public Duration remaining() {
    return place.lease().remaining();
  }

  /**
   * Completes when the lock is lost, or released; see {@link Lease#end}. With {@link
   * Lease.End#UNCONFIRMED} another client may acquire it soon, so stop immediately.
   */
  public CompletableFuture<Lease.End> end() {
    return place.lease().end();
  }

  /** Releases the lock asynchronously; see {@link Lease#release}. */
  public CompletableFuture<Void> release() {
    return place.lease().release();
  }

  /**
   * Releases the lock. Never throws: if the cluster is unreachable, the lock expires after its TTL.
   */
  @Override
  public void close() {
    place.lease().close();
  }
}

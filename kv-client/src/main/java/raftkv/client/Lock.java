package raftkv.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * A lock that this program holds. It loses the lock if it is out of contact with the cluster for
 * the lock's time, because it may be dead: then the next one gets it.
 *
 * <pre>{@code
 * try (Lock lock = client.lock("jobs/cleanup")) {
 *   storage.deleteOldFiles(lock.token());
 * }
 * }</pre>
 *
 * <p>A program that is paused cannot notice in time that it has lost the lock. So whatever the lock
 * protects should remember the highest {@link #token} it has seen, and refuse lower ones.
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

  /** The key that stands for this holder. It is deleted when the lock is released or lost. */
  public String key() {
    return place.key();
  }

  /** The fencing token: the create index of the key, higher than that of each earlier holder. */
  public long token() {
    return place.token();
  }

  /**
   * Whether this program holds the lock. Turns false before the lease can expire, but only shortly
   * after another client deletes the key or revokes the lease.
   */
  public boolean isHeld() {
    return place.lease().isAlive();
  }

  /** How long the lock cannot expire, see {@link Lease#remaining}; zero once it has ended. */
  public Duration remaining() {
    return place.lease().remaining();
  }

  /**
   * Completes when the lock is lost, or released; see {@link Lease#end}. With {@link
   * Lease.End#UNCONFIRMED} somebody else may have it soon, so stop at once.
   */
  public CompletableFuture<Lease.End> end() {
    return place.lease().end();
  }

  /** Releases the lock, without waiting; see {@link Lease#release}. */
  public CompletableFuture<Void> release() {
    return place.lease().release();
  }

  /** Releases the lock. Never fails: at the latest it is free after its time. */
  @Override
  public void close() {
    place.lease().close();
  }
}

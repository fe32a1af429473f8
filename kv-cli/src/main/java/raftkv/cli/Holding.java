package raftkv.cli;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import raftkv.client.Election;
import raftkv.client.Lease;
import raftkv.client.Lock;

/**
 * A lock or a leadership that this process holds.
 *
 * @param remaining the time for which it cannot expire
 * @param end completes when it is lost
 * @param release gives it up, and waits until that is done
 */
record Holding(
    long token, Supplier<Duration> remaining, CompletableFuture<Lease.End> end, Runnable release) {
  static Holding of(Lock lock) {
    return new Holding(lock.token(), lock::remaining, lock.end(), lock::close);
  }

  static Holding of(Election election) {
    return new Holding(election.token(), election::remaining, election.end(), election::close);
  }

  /** Whether the cluster has reported that the key or the lease no longer exists. */
  boolean isGone() {
    return end.isDone() && end.join() == Lease.End.GONE;
  }
}

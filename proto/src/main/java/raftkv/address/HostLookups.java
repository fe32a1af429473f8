package raftkv.address;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Runs at most one lookup per host at a time. A lookup blocks and cannot be cancelled, and with a
 * dead name server it takes longer than an attempt to connect may. So it outlives the attempt that
 * began it: later attempts join it, and then reuse its result.
 *
 * <p>A result is reused for four times as long as its lookup took, and for at most a minute. With a
 * healthy name server that is next to no time, so a host that has moved is found at once. Failures
 * are not reused. Thread-safe.
 */
final class HostLookups {
  private static final int REUSE_FACTOR = 4;
  private static final long MAX_REUSE_NANOS = 60_000_000_000L;

  /** The system's lookup, which blocks. */
  interface NameService {
    List<InetAddress> addressesOf(String host) throws UnknownHostException;
  }

  private static final class Lookup {
    final CompletableFuture<List<InetAddress>> result = new CompletableFuture<>();

    // Guarded by the map.
    boolean hasEnded;
    long expiresNanos;
  }

  private final NameService names;
  private final LongSupplier clock;

  /** Each call removes what has expired, so only hosts that were dialled lately are here. */
  private final Map<String, Lookup> byHost = new HashMap<>();

  HostLookups(NameService names, LongSupplier clock) {
    this.names = names;
    this.clock = clock;
  }

  /** The addresses of a host. A new lookup, if one is needed, runs on the executor. */
  CompletableFuture<List<InetAddress>> addressesOf(String host, Executor executor) {
    Lookup fresh = new Lookup();
    synchronized (byHost) {
      long now = clock.getAsLong();
      byHost.values().removeIf(lookup -> lookup.hasEnded && now - lookup.expiresNanos >= 0);
      Lookup known = byHost.putIfAbsent(host, fresh);
      if (known != null) {
        return known.result;
      }
    }
    try {
      executor.execute(() -> run(host, fresh));
    } catch (RuntimeException | OutOfMemoryError noThread) {
      fail(fresh, noThread);
    }
    return fresh.result;
  }

  private void run(String host, Lookup lookup) {
    long begun = clock.getAsLong();
    try {
      List<InetAddress> found = names.addressesOf(host);
      end(lookup, Math.min(MAX_REUSE_NANOS, REUSE_FACTOR * (clock.getAsLong() - begun)));
      lookup.result.complete(found);
    } catch (UnknownHostException | RuntimeException failure) {
      fail(lookup, failure);
    }
  }

  private void fail(Lookup lookup, Throwable failure) {
    end(lookup, 0);
    lookup.result.completeExceptionally(failure);
  }

  private void end(Lookup lookup, long reuseNanos) {
    synchronized (byHost) {
      lookup.hasEnded = true;
      lookup.expiresNanos = clock.getAsLong() + reuseNanos;
    }
  }
}

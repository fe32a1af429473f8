package raftkv.address;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Looks up hosts, and remembers the last good addresses of each, so that failover works without
 * DNS. A lookup blocks and cannot be cancelled, so later attempts to connect join the one in
 * flight. Thread-safe.
 */
final class HostLookups {
  /** Beyond this, the host that was dialed longest ago is forgotten. */
  static final int MAX_HOSTS = 1_024;

  /** The system's lookup, which blocks. */
  interface NameService {
    List<InetAddress> addressesOf(String host) throws UnknownHostException;
  }

  /**
   * One lookup of a host.
   *
   * @param lastGood the result of the last successful lookup before this one; empty if none
   * @param result the new addresses
   */
  record Lookup(List<InetAddress> lastGood, CompletableFuture<List<InetAddress>> result) {}

  private final NameService names;
  private final Map<String, Lookup> newest = new LinkedHashMap<>(16, 0.75f, true);

  HostLookups(NameService names) {
    this.names = names;
  }

  /** Returns the lookup in flight, or starts one on the executor. */
  Lookup lookUp(String host, Executor executor) {
    Lookup lookup;
    synchronized (newest) {
      Lookup last = newest.get(host);
      if (last != null && !last.result.isDone()) {
        return last;
      }
      lookup = new Lookup(addressesOf(last), new CompletableFuture<>());
      newest.put(host, lookup);
      if (newest.size() > MAX_HOSTS) {
        newest.remove(newest.keySet().iterator().next());
      }
    }
    try {
      executor.execute(() -> run(host, lookup));
    } catch (RuntimeException | OutOfMemoryError noThread) {
      lookup.result.completeExceptionally(noThread);
    }
    return lookup;
  }

  private static List<InetAddress> addressesOf(@Nullable Lookup ended) {
    return ended == null ? List.of() : ended.result.exceptionally(failure -> ended.lastGood).join();
  }

  private void run(String host, Lookup lookup) {
    try {
      lookup.result.complete(names.addressesOf(host));
    } catch (UnknownHostException | RuntimeException failure) {
      lookup.result.completeExceptionally(failure);
    }
  }
}

package raftkv.spring;

import java.util.Collection;
import java.util.List;
import raftkv.client.KvCache;

/**
 * How long ago the applied configuration was last known to be current. While it equals what the
 * caches have, that is their staleness; otherwise it grows. Thread-safe.
 */
final class Staleness {
  private List<KvCache> matching = List.of();
  private long currentAtNanos = System.nanoTime();

  synchronized void match(Collection<KvCache> caches) {
    matching = List.copyOf(caches);
  }

  synchronized void fallBehind() {
    currentAtNanos = System.nanoTime() - nanos();
    matching = List.of();
  }

  synchronized long nanos() {
    return matching.stream()
        .mapToLong(cache -> cache.staleness().toNanos())
        .max()
        .orElse(System.nanoTime() - currentAtNanos);
  }
}

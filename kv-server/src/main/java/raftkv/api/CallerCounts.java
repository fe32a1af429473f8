package raftkv.api;

import java.net.InetAddress;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Counts the messages of clients by host, for the present and the last minute. */
public final class CallerCounts {
  private static final long MINUTE_NANOS = 60_000_000_000L;

  /** More hosts than these are counted as one. */
  private static final int MAX_HOSTS = 1_000;

  private final LongSupplier clock;

  // Guarded by this. The null key stands for all other hosts.
  private long begunNanos;
  private Map<@Nullable InetAddress, long[]> present = new HashMap<>();
  private Map<@Nullable InetAddress, long[]> last = new HashMap<>();

  /** The messages of a host in the last full minute. */
  public record Caller(String host, long messages) {}

  CallerCounts(LongSupplier clock) {
    this.clock = clock;
    this.begunNanos = clock.getAsLong();
  }

  /** Runs for every message, so it formats nothing, and allocates only for a new host. */
  synchronized void count(@Nullable InetAddress host) {
    turn();
    boolean fits = present.size() < MAX_HOSTS || present.containsKey(host);
    present.computeIfAbsent(fits ? host : null, first -> new long[1])[0]++;
  }

  /** The hosts with the most messages in the last full minute, the busiest first. */
  public synchronized List<Caller> busiest(int count) {
    turn();
    return last.entrySet().stream()
        .map(entry -> new Caller(name(entry.getKey()), entry.getValue()[0]))
        .sorted(Comparator.comparingLong(Caller::messages).reversed().thenComparing(Caller::host))
        .limit(count)
        .toList();
  }

  private static String name(@Nullable InetAddress host) {
    return host == null ? "others" : host.getHostAddress();
  }

  private void turn() {
    long minutes = (clock.getAsLong() - begunNanos) / MINUTE_NANOS;
    if (minutes > 0) {
      last = minutes == 1 ? present : new HashMap<>();
      present = new HashMap<>();
      begunNanos += minutes * MINUTE_NANOS;
    }
  }
}

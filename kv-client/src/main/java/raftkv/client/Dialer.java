package raftkv.client;

import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Decides when and where an {@link Endpoint} connects (ADR 130). Nothing else does: gRPC neither
 * reconnects nor repeats a lookup.
 *
 * <pre>
 *   the last attempt               the next one begins after     because
 *   failed                         4 ms, doubling to 1 s         a balancer may pick the failed
 *   is silent so far               the same, at least 300 ms     node several times in a row
 *   reached a node that is         250 ms, doubling to 16 s      the whole cluster may be in
 *   no better than the current                                   trouble, and handshakes add to it
 * </pre>
 *
 * <p>The first attempt after a successful one may try all records of its name. Each later one tries
 * the record whose turn it is. Owned by the loop.
 */
final class Dialer {
  private static final long MIN_PAUSE_NANOS = 4_000_000L;
  private static final long MAX_PAUSE_NANOS = 1_000_000_000L;
  private static final long SILENCE_NANOS = 300_000_000L;
  private static final long MIN_BACKOFF_NANOS = 250_000_000L;
  private static final long MAX_BACKOFF_NANOS = 16_000_000_000L;

  /**
   * Nodes often listen on only one of IPv4 and IPv6, so the other gets one attempt in this many.
   */
  private static final int OTHER_FAMILY_PERIOD = 4;

  private static final int MAX_REMEMBERED_RECORDS = 16;

  private final RandomGenerator random;

  /** The most recently dialed last. */
  private final List<InetAddress> dialed = new ArrayList<>();

  private @Nullable InetAddress responded;

  /** Since the last one that succeeded. */
  private long attempts;

  private long lastNanos;
  private long backoffNanos;

  /** Lengthens the pauses by up to a fifth, so that clients do not return together. */
  private double jitter = 1;

  /** What has become of the last attempt. */
  enum Last {
    FAILED,
    SILENT,
    RESPONDED
  }

  Dialer(RandomGenerator random, long nowNanos) {
    this.random = random;
    this.lastNanos = nowNanos;
  }

  /** When the next attempt may begin. */
  long nextNanos(Last last) {
    long leastNanos =
        switch (last) {
          case FAILED -> 0;
          case SILENT -> SILENCE_NANOS;
          case RESPONDED -> backoffNanos;
        };
    return lastNanos + (long) (jitter * Math.max(leastNanos, pauseNanos()));
  }

  private long pauseNanos() {
    return attempts == 0
        ? 0
        : Math.min(MAX_PAUSE_NANOS, MIN_PAUSE_NANOS << Math.min(attempts - 1, 16));
  }

  /** Whether the quick attempts have all failed, so that the pause is at its maximum. */
  boolean isOutage() {
    return pauseNanos() == MAX_PAUSE_NANOS;
  }

  /** Begins an attempt. Returns its choice among the name's records, for use on any thread. */
  UnaryOperator<List<InetAddress>> dial(long nowNanos) {
    long number = ++attempts;
    lastNanos = nowNanos;
    jitter = random.nextDouble(1, 1.2);
    List<InetAddress> recent = List.copyOf(dialed);
    InetAddress known = responded;
    return records -> {
      boolean prefersIpv4 = (known == null ? records.get(0) : known) instanceof Inet4Address;
      boolean wantsIpv4 = prefersIpv4 != (number % OTHER_FAMILY_PERIOD == 0);
      return records.stream()
          .sorted(
              Comparator.comparing((InetAddress one) -> (one instanceof Inet4Address) != wantsIpv4)
                  .thenComparingInt(recent::indexOf))
          .limit(number == 1 ? records.size() : 1)
          .toList();
    };
  }

  void onDialed(InetAddress record) {
    dialed.remove(record);
    if (dialed.size() == MAX_REMEMBERED_RECORDS) {
      dialed.remove(0);
    }
    dialed.add(record);
  }

  void onResponse(InetAddress record) {
    responded = record;
  }

  /** Notes the first response to a call on a connection. */
  void onFirstCall() {
    attempts = 0;
  }

  /** Notes that an attempt has reached a node, but may not have improved anything. */
  void backOff() {
    backoffNanos = Math.min(MAX_BACKOFF_NANOS, Math.max(MIN_BACKOFF_NANOS, 2 * backoffNanos));
  }

  /** Called about once a second. A short recovery ends only part of the backoff. */
  void onServing() {
    attempts = 0;
    backoffNanos /= 2;
  }
}

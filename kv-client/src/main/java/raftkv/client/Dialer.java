package raftkv.client;

import java.util.random.RandomGenerator;

/**
 * Limits how often an {@link Endpoint} opens another connection. The first ones follow each other
 * quickly, because a load balancer may pick the failed node again. If none serves, the whole
 * cluster is in trouble, and thousands of clients must not add their handshakes to it.
 */
final class DialPace {
  private static final long MIN_PAUSE_NANOS = 250_000_000L;
  private static final long MAX_PAUSE_NANOS = 16_000_000_000L;

  /** After this long without trouble, the next trouble is another fault. */
  private static final long CALM_NANOS = 5_000_000_000L;

  private final RandomGenerator random;
  private long pauseNanos = MIN_PAUSE_NANOS;
  private long nextNanos;
  private long troubleNanos;

  DialPace(RandomGenerator random, long nowNanos) {
    this.random = random;
    this.nextNanos = nowNanos;
    this.troubleNanos = nowNanos;
  }

  /** Notes that the endpoint does not serve. */
  void onTrouble(long nowNanos) {
    if (nowNanos - troubleNanos >= CALM_NANOS) {
      pauseNanos = MIN_PAUSE_NANOS;
      nextNanos = nowNanos;
    }
    troubleNanos = nowNanos;
  }

  /** When the next connection may be opened. */
  long nextNanos() {
    return nextNanos;
  }

  /** Notes a new connection. The pause is random, so that clients do not return together. */
  void onDial(long nowNanos) {
    nextNanos = nowNanos + random.nextLong(pauseNanos / 2, pauseNanos);
    pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
  }
}

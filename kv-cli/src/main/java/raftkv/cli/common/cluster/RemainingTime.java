package raftkv.cli.common.cluster;

import java.time.Duration;

/** The remaining time of a call that makes several requests in sequence. */
public final class RemainingTime {
  /** The minimum for a request. The last one may end this much too late. */
  private static final Duration MINIMUM = Duration.ofMillis(100);

  private final long endNanos;

  /** Starts now. */
  public RemainingTime(Duration whole) {
    endNanos = System.nanoTime() + whole.toNanos();
  }

  public boolean isOver() {
    return System.nanoTime() - endNanos >= 0;
  }

  /**
   * Returns the remaining time. After the end it is one nanosecond, so that requests fail at once.
   */
  public Duration rest() {
    return Duration.ofNanos(Math.max(1, endNanos - System.nanoTime()));
  }

  /** Returns the timeout of one request: the limit, or the remaining time if it is shorter. */
  public Duration atMost(Duration limit) {
    Duration rest = rest();
    Duration shorter = rest.compareTo(limit) < 0 ? rest : limit;
    return shorter.compareTo(MINIMUM) < 0 ? MINIMUM : shorter;
  }
}

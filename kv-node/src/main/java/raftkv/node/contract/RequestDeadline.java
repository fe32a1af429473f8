package raftkv.node.contract;

/**
 * Calculates the latest time for an answer. The server answers shortly before the client's
 * deadline, so that the client gets an outcome with details instead of a transport error.
 */
public final class RequestDeadline {
  /** The time for a request without a deadline. */
  public static final long DEFAULT_NANOS = 10_000_000_000L;

  /** The longest time that a request may wait. */
  public static final long MAX_NANOS = 60_000_000_000L;

  private static final long MARGIN_NANOS = 50_000_000L;

  private RequestDeadline() {}

  /**
   * Returns the latest time for an answer if the caller waits for {@code remainingNanos} more. The
   * margin is 10 % of that time, but at most 50 ms. The answer never takes longer than {@link
   * #MAX_NANOS}.
   */
  public static long answerBy(long nowNanos, long remainingNanos) {
    return nowNanos + shortened(remainingNanos);
  }

  /** Returns the same time for a stream of requests, which has no longest duration. */
  public static long endOfStream(long nowNanos, long remainingNanos) {
    long remaining = Math.clamp(remainingNanos, 0, Long.MAX_VALUE / 4);
    return nowNanos + remaining - margin(remaining);
  }

  /** Returns the time to give to another node that this node asks (safety rule 3.4). */
  public static long shortened(long remainingNanos) {
    long remaining = Math.clamp(remainingNanos, 0, MAX_NANOS);
    return remaining - margin(remaining);
  }

  private static long margin(long remaining) {
    return Math.min(MARGIN_NANOS, remaining / 10);
  }
}

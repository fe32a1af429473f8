package raftkv.client.session;

/**
 * Retry timing, in nanoseconds, and limits.
 *
 * @param silenceNanos how long to wait for a response before asking for the leader
 * @param questionGapNanos the minimum interval between such queries
 * @param minBackoffNanos the initial backoff, after all endpoints were tried
 * @param maxBackoffNanos the maximum backoff
 * @param graceNanos how long to wait after the deadline for an attempt to report whether it was
 *     sent at all
 * @param lastWordNanos after a permanent rejection, how long to wait for the other attempts, all of
 *     which must fail for the write to count as not applied
 * @param distrustNanos how long an endpoint that timed out silently is not used as the leader; long
 *     enough to detect a dead connection
 * @param maxOutstandingCopies the maximum number of attempts of one request in flight
 */
public record RetryPolicy(
    long silenceNanos,
    long questionGapNanos,
    long minBackoffNanos,
    long maxBackoffNanos,
    long graceNanos,
    long lastWordNanos,
    long distrustNanos,
    int maxOutstandingCopies) {
  private static final long MILLI = 1_000_000;

  /**
   * Asks for the leader after 150 ms, at most 5 times a second; backs off for 8 to 250 ms; 20 ms of
   * grace; waits 1 s for other attempts; avoids a silent endpoint for 15 s; 8 attempts in flight.
   */
  public static final RetryPolicy DEFAULT =
      new RetryPolicy(
          150 * MILLI,
          200 * MILLI,
          8 * MILLI,
          250 * MILLI,
          20 * MILLI,
          1_000 * MILLI,
          15_000 * MILLI,
          8);

  /** The pause before round n of retries (from 0), without jitter: doubled each time. */
  long backoffNanos(int round) {
    return Math.min(maxBackoffNanos, minBackoffNanos << Math.min(round, 16));
  }
}

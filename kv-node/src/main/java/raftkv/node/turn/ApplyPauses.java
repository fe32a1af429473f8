package raftkv.node.turn;

/** Sums up the time for which apply was paused. Owned by the loop. */
final class ApplyPauses {
  /**
   * An ordinary disk read is not counted, or a steady load on cold values would stretch every TTL.
   */
  private static final long IGNORED_NANOS = 10_000_000L;

  private long nowNanos;
  private long countFromNanos = Long.MAX_VALUE;
  private long totalNanos;

  void advanceTo(long nanos) {
    nowNanos = nanos;
    if (nanos > countFromNanos) {
      totalNanos += nanos - countFromNanos;
      countFromNanos = nanos;
    }
  }

  void paused(boolean paused) {
    countFromNanos = paused ? Math.min(countFromNanos, nowNanos + IGNORED_NANOS) : Long.MAX_VALUE;
  }

  long totalNanos() {
    return totalNanos;
  }
}

package raftkv.raft;

/**
 * Measures whether a peer that does not count has caught up with its leader (thesis §4.2.1).
 *
 * <p>The peer runs laps, each to the commit index of the time when the lap began. Under steady load
 * it never has every entry, but its laps get shorter, and it has caught up when one takes no more
 * than 150 ms. On a slow disk or link, a lap may never get that short. Then it is enough that a lap
 * took no less time than the one before.
 */
final class CatchUp {
  private static final long FAST_LAP_NANOS = 150_000_000L;
  private static final long NO_LAP = -1;

  private long targetIndex = NO_LAP;
  private long sinceNanos;

  /** How long the previous lap took if that was too long, else 0. */
  private long slowLapNanos;

  private boolean lastLapSufficed;

  /** Forgets all laps. */
  void reset() {
    targetIndex = NO_LAP;
    slowLapNanos = 0;
    lastLapSufficed = false;
  }

  /** Records a response of the peer, which has the log up to that index. */
  void onReply(long matchIndex, long commitIndex, long nowNanos) {
    if (targetIndex == NO_LAP) {
      beginLap(commitIndex, nowNanos);
    }
    if (matchIndex >= targetIndex) {
      long took = nowNanos - sinceNanos;
      boolean isFast = took <= FAST_LAP_NANOS || matchIndex >= commitIndex;
      lastLapSufficed = isFast || (slowLapNanos > 0 && took >= slowLapNanos);
      slowLapNanos = isFast ? 0 : took;
      beginLap(commitIndex, nowNanos);
    }
  }

  /** Whether the last lap was good enough, and the current one has not taken longer so far. */
  boolean isDone(long matchIndex, long nowNanos) {
    boolean keepsPace = nowNanos - sinceNanos <= Math.max(FAST_LAP_NANOS, slowLapNanos);
    return lastLapSufficed && (keepsPace || matchIndex >= targetIndex);
  }

  private void beginLap(long commitIndex, long nowNanos) {
    targetIndex = commitIndex;
    sinceNanos = nowNanos;
  }
}

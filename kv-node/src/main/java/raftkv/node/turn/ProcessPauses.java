package raftkv.node.turn;

/** Sums up the pauses of this process, for example by SIGSTOP. Owned by the loop. */
public final class ProcessPauses {
  /** A turn that is later than this follows a pause. */
  private static final long STANDSTILL_NANOS = 100_000_000L;

  private long lastTurnNanos = Long.MAX_VALUE;

  /** The latest time at which the loop will wake. */
  private long nextTurnNanos = Long.MAX_VALUE;

  private long pausedNanos;

  /** Called at the beginning of each turn. */
  void onTurn(long nowNanos) {
    long dueNanos = Math.max(nextTurnNanos, lastTurnNanos);
    if (nowNanos - STANDSTILL_NANOS > dueNanos) {
      pausedNanos += nowNanos - dueNanos;
    }
    lastTurnNanos = nowNanos;
    nextTurnNanos = Long.MAX_VALUE;
  }

  /** Called at the end of a turn with the latest time of the next one. */
  public void nextTurnIsDue(long nanos) {
    nextTurnNanos = nanos;
  }

  /** The total time of all pauses in which a turn was due. */
  long pausedNanos() {
    return pausedNanos;
  }
}

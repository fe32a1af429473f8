package raftkv.node.turn;

import java.util.ArrayDeque;

/**
 * Detects pauses of this process, for example by SIGSTOP. Heartbeats that are read right after a
 * pause may have waited in buffers since its beginning. They prove only that the state was fresh
 * then, not that it is fresh now. Owned by the loop.
 */
public final class ProcessPauses {
  /** A longer time between two turns is a pause: heartbeats cause turns more often than that. */
  private static final long STANDSTILL_NANOS = 100_000_000L;

  /** The time in which all old messages are read from the buffers. */
  private static final long GRACE_NANOS = 20_000_000L;

  /** The number of pauses that are remembered. The oldest ones are merged if there are more. */
  private static final int REMEMBERED = 16;

  /** A period in which received messages may be as old as the period's beginning. */
  private record Doubt(long fellAsleepNanos, long untilNanos) {
    Doubt until(long nanos) {
      return new Doubt(fellAsleepNanos, nanos);
    }
  }

  /** In the order of time. */
  private final ArrayDeque<Doubt> doubts = new ArrayDeque<>();

  private long lastTurnNanos = Long.MAX_VALUE;

  /** The latest time at which the loop will wake. */
  private long nextTurnNanos = Long.MAX_VALUE;

  private long pausedNanos;

  /** Called at the beginning of each turn. */
  void onTurn(long nowNanos) {
    if (nowNanos - STANDSTILL_NANOS > lastTurnNanos) {
      remember(nowNanos + GRACE_NANOS);
    }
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

  private void remember(long untilNanos) {
    Doubt newest = doubts.peekLast();
    if (newest != null && lastTurnNanos <= newest.untilNanos) {
      doubts.removeLast();
      doubts.add(newest.until(untilNanos));
    } else {
      doubts.add(new Doubt(lastTurnNanos, untilNanos));
    }
    if (doubts.size() > REMEMBERED) {
      Doubt oldest = doubts.remove();
      doubts.addFirst(oldest.until(doubts.remove().untilNanos));
    }
  }

  /**
   * Corrects the time at which a message was read: returns the beginning of a pause if it may have
   * arrived as early as that.
   */
  public long certain(long readNanos) {
    for (Doubt doubt : doubts) {
      if (readNanos <= doubt.untilNanos) {
        return Math.min(readNanos, doubt.fellAsleepNanos);
      }
    }
    return readNanos;
  }
}

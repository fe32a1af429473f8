package raftkv.client;

import java.util.function.LongUnaryOperator;

/**
 * One timer for the deadlines of many requests. It is set to the earliest one, and asks for the
 * next when it fires. A timer for each request would cost more than the request, because nearly all
 * requests end long before their deadline. Owned by the loop.
 */
final class SharedTimer {
  /** Nothing is due. */
  static final long NEVER = Long.MAX_VALUE;

  /** Far more than it takes to look at one request. */
  private static final long PAUSE_NANOS_PER_REQUEST = 5_000;

  private static final long MAX_LATE_NANOS = 50_000_000;

  private final ClientLoop loop;
  private final LongUnaryOperator action;
  private Runnable cancel = () -> {};
  private long dueNanos;
  private boolean isSet;

  /**
   * A timer that is not set.
   *
   * @param action does what is due at the given time; returns how many nanoseconds later it has to
   *     be called again, or {@link #NEVER}
   */
  SharedTimer(ClientLoop loop, LongUnaryOperator action) {
    this.loop = loop;
    this.action = action;
  }

  /**
   * The pause for an action that visits this many requests. If thousands are overdue, visiting all
   * of them for each one would keep the loop from reading their responses.
   */
  static long pauseFor(int requests, long dueInNanos) {
    return Math.max(dueInNanos, Math.min(requests * PAUSE_NANOS_PER_REQUEST, MAX_LATE_NANOS));
  }

  /** Makes the timer fire at that time, unless it fires earlier anyway. */
  void fireBy(long nanos) {
    if (isSet && nanos - dueNanos >= 0) {
      return;
    }
    cancel.run();
    isSet = true;
    dueNanos = nanos;
    cancel = loop.schedule(this::onTimer, nanos - loop.nowNanos());
  }

  private void onTimer() {
    isSet = false;
    long now = loop.nowNanos();
    long pause = action.applyAsLong(now);
    if (pause != NEVER) {
      fireBy(now + pause);
    }
  }
}

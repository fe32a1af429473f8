package raftkv.units;

import org.jspecify.annotations.Nullable;

/**
 * Finds the index that a time selects, for every command that takes a {@link PointInTime}. It is
 * given time marks in the order of the log, which is not that of their times if a clock was wrong.
 *
 * <p>The time selects the last mark before the log first passes it, so the state has no later
 * write. That mark <i>covers</i> the time if the cluster was idle, or if the state lacks at most a
 * few seconds of writes: neither the mark nor any that follows it is further before the time.
 *
 * @param <M> the caller's type of mark
 */
public final class TimeSearch<M> {
  /** Marks are at most a second apart. One that is older than this does not describe a time. */
  public static final long MAX_GAP_MILLIS = 3_000;

  private record Seen<M>(M mark, long index, long millis) {}

  private final long timeMillis;
  private @Nullable Seen<M> before;
  private @Nullable Seen<M> lastBefore;
  private @Nullable Seen<M> after;
  private boolean passed;

  /** The earliest time among {@code before} and the marks of later indexes. */
  private long earliestMillis;

  /** Searches for a time in Unix milliseconds. */
  public TimeSearch(long timeMillis) {
    this.timeMillis = timeMillis;
  }

  /** Takes the next mark, which says that the index was the cluster's newest at that time. */
  public void add(M mark, long index, long millis) {
    Seen<M> seen = new Seen<>(mark, index, millis);
    if (millis > timeMillis) {
      passed = true;
      after = after == null ? seen : after;
      return;
    }
    after = null;
    lastBefore = seen;
    if (!passed && (before == null || millis >= before.millis)) {
      before = seen;
      earliestMillis = millis;
    } else if (before != null && index > before.index) {
      earliestMillis = Math.min(earliestMillis, millis);
    }
  }

  /** The mark that the time selects; null if the first mark is later. */
  public @Nullable M before() {
    return before == null ? null : before.mark;
  }

  /** The mark from which on all are later than the time; null if the last one is not. */
  public @Nullable M after() {
    return after == null ? null : after.mark;
  }

  /** If a clock went back, the last index that the time could also mean; else null. */
  public @Nullable M rival() {
    boolean differs = lastBefore != null && (before == null || lastBefore.index != before.index);
    return lastBefore != null && differs ? lastBefore.mark : null;
  }

  /** Whether {@link #before} has the state at the time. */
  public boolean isCovered() {
    return before != null
        && ((after != null && after.index == before.index)
            || timeMillis - earliestMillis <= MAX_GAP_MILLIS);
  }
}

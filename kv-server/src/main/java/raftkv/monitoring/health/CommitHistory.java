package raftkv.monitoring.health;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * The leader's recent commit indexes. Lag is measured in time: a member keeps up if it has reached
 * what was committed a second ago. A threshold in entries would flag every follower under heavy
 * load, and miss a stuck one under light load.
 */
final class CommitHistory {
  static final long MAX_LAG_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** An older sample predates a gap in the polls, and would excuse any lag. */
  private static final long MAX_AGE_NANOS = 3 * MAX_LAG_NANOS;

  /** Bounds the number of samples, however often the health is requested. */
  private static final long SPACING_NANOS = MAX_LAG_NANOS / 4;

  private record Sample(long nanos, long index) {}

  private final ArrayDeque<Sample> samples = new ArrayDeque<>();

  /**
   * Records the commit index, and returns the index that every member should have reached. While
   * the history is shorter than a second, that is the oldest one known.
   */
  long dueIndex(long nowNanos, long commitIndex) {
    samples.removeIf(sample -> nowNanos - sample.nanos() > MAX_AGE_NANOS);
    if (samples.isEmpty() || nowNanos - samples.getLast().nanos() >= SPACING_NANOS) {
      samples.add(new Sample(nowNanos, commitIndex));
    }
    long due = samples.getFirst().index();
    for (Sample sample : samples) {
      if (nowNanos - sample.nanos() >= MAX_LAG_NANOS) {
        due = sample.index();
      }
    }
    // A new leader may not know the whole commit index yet.
    return Math.min(due, commitIndex);
  }
}

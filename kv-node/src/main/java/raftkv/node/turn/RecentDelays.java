package raftkv.node.turn;

import java.util.Arrays;

/**
 * The delays with which the loop woke in the last 60 seconds. Keeps the three longest of each
 * second, which is enough to find the third longest of all. Owned by the loop.
 */
final class RecentDelays {
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final int SECONDS = 60;
  private static final int RANK = 3;

  /** The longest delays of each second, longest first. The index is the second modulo 60. */
  private final long[][] longest = new long[SECONDS][RANK];

  private long second;

  RecentDelays(long nowNanos) {
    second = secondOf(nowNanos);
  }

  /** Records that the loop woke now, with this delay. */
  void add(long nowNanos, long delayNanos) {
    passTo(secondOf(nowNanos));
    insert(of(second), delayNanos);
  }

  /**
   * The third longest delay. The two longest are ignored, because one or two pauses of the process
   * do not mean that the machine is busy.
   */
  long thirdLongest() {
    long[] all = new long[RANK];
    for (long[] one : longest) {
      for (long delay : one) {
        insert(all, delay);
      }
    }
    return all[RANK - 1];
  }

  /**
   * Whether the loop woke with at least this delay in each of the last {@code seconds} full
   * seconds.
   */
  boolean wereLate(int seconds, long delayNanos) {
    for (int back = 1; back <= seconds; back++) {
      if (of(second - back)[0] < delayNanos) {
        return false;
      }
    }
    return true;
  }

  private static long secondOf(long nanos) {
    return Math.floorDiv(nanos, SECOND_NANOS);
  }

  private long[] of(long number) {
    return longest[(int) Math.floorMod(number, (long) SECONDS)];
  }

  private void passTo(long now) {
    for (long next = Math.max(second + 1, now - SECONDS + 1); next <= now; next++) {
      Arrays.fill(of(next), 0);
    }
    second = now;
  }

  private static void insert(long[] descending, long delay) {
    long moving = delay;
    for (int i = 0; i < descending.length; i++) {
      long there = descending[i];
      if (moving > there) {
        descending[i] = moving;
        moving = there;
      }
    }
  }
}

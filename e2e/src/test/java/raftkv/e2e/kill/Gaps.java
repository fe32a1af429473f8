package raftkv.e2e.kill;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * How long kills interrupted the service. For each kill, this is the longest time between two
 * answered writes around it.
 *
 * @param millis one gap for each kill, in ascending order
 */
public record Gaps(List<Long> millis) {
  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long AFTERMATH_NANOS = 1_000 * NANOS_PER_MILLI;

  /**
   * Measures the gaps.
   *
   * @param ackNanos times at which writes were answered, in ascending order
   * @param killNanos times at which leaders were killed
   */
  public static Gaps of(long[] ackNanos, List<Long> killNanos) {
    return new Gaps(
        killNanos.stream()
            .map(kill -> longestAround(ackNanos, kill) / NANOS_PER_MILLI)
            .sorted()
            .toList());
  }

  private static long longestAround(long[] ackNanos, long kill) {
    int found = Arrays.binarySearch(ackNanos, kill);
    int next = found >= 0 ? found + 1 : -found - 1;
    long longest = 0;
    for (int i = Math.max(1, next); i < ackNanos.length; i++) {
      if (ackNanos[i - 1] > kill + AFTERMATH_NANOS) {
        break;
      }
      longest = Math.max(longest, ackNanos[i] - ackNanos[i - 1]);
    }
    return longest;
  }

  long median() {
    return millis.isEmpty() ? 0 : millis.get(millis.size() / 2);
  }

  long worst() {
    return millis.isEmpty() ? 0 : millis.getLast();
  }

  @Override
  public String toString() {
    return String.format(Locale.ROOT, "median %d ms, worst %d ms", median(), worst());
  }
}

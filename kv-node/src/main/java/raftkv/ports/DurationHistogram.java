package raftkv.ports;

import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts durations by size. Each bucket reaches to twice the time of the one before. Can be used
 * from any thread.
 */
public final class DurationHistogram {
  /** The upper bound of the first bucket: an eighth of a millisecond. */
  private static final long FIRST_NANOS = 125_000;

  /** The last bound is 16.384 s. */
  private static final int BOUNDS = 18;

  /** By bucket; the last one has no upper bound. */
  private final AtomicLongArray counts = new AtomicLongArray(BOUNDS + 1);

  private final LongAdder sumNanos = new LongAdder();

  /** Counts one duration. */
  public void record(long nanos) {
    int bucket = 64 - Long.numberOfLeadingZeros(Math.max(0, nanos - 1) / FIRST_NANOS);
    counts.incrementAndGet(Math.min(bucket, BOUNDS));
    sumNanos.add(nanos);
  }

  /** The upper bounds of all buckets but the last. */
  public static long[] boundsNanos() {
    long[] bounds = new long[BOUNDS];
    for (int i = 0; i < BOUNDS; i++) {
      bounds[i] = FIRST_NANOS << i;
    }
    return bounds;
  }

  /** The number of durations up to each bound, and at the end the number of all. */
  public long[] countsUpToBounds() {
    long[] sums = new long[BOUNDS + 1];
    long sum = 0;
    for (int i = 0; i <= BOUNDS; i++) {
      sum += counts.get(i);
      sums[i] = sum;
    }
    return sums;
  }

  /** The sum of all durations. */
  public long sumNanos() {
    return sumNanos.sum();
  }
}

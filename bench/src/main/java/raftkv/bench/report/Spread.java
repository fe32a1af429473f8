package raftkv.bench.report;

import java.util.stream.DoubleStream;

/** Some values in order. Percentiles go by nearest rank, so that each was measured. */
public final class Spread {
  private final double[] sorted;

  private Spread(double[] sorted) {
    this.sorted = sorted;
  }

  /** Of any number of values, in any order. */
  public static Spread of(DoubleStream values) {
    return new Spread(values.sorted().toArray());
  }

  /** How many there are. */
  public int count() {
    return sorted.length;
  }

  /** The smallest value that so many percent are not above; 0 without values. */
  public double at(double percent) {
    if (sorted.length == 0) {
      return 0;
    }
    int rank = (int) Math.ceil(percent / 100 * sorted.length);
    return sorted[Math.max(1, rank) - 1];
  }

  /** The middle one; of an even number the lower of the two. */
  public double median() {
    return at(50);
  }

  /** The smallest. */
  public double least() {
    return at(0);
  }

  /** The largest. */
  public double most() {
    return at(100);
  }
}

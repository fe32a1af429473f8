package raftkv.monitoring;

import raftkv.ports.DurationHistogram;

/** Estimates quantiles from the buckets of a {@link DurationHistogram}. */
record Quantiles(double p50Seconds, double p99Seconds) {
  static final Quantiles NONE = new Quantiles(Double.NaN, Double.NaN);

  /**
   * Interpolates within a bucket, as Prometheus does. Both quantiles are NaN if nothing was
   * counted.
   *
   * @param counts as from {@link DurationHistogram#countsUpToBounds}
   */
  static Quantiles of(long[] counts) {
    return new Quantiles(seconds(counts, 0.5), seconds(counts, 0.99));
  }

  /** The quantiles of the durations that were counted between two readings. */
  static Quantiles between(long[] earlier, long[] later) {
    long[] counts = later.clone();
    for (int i = 0; i < counts.length; i++) {
      counts[i] -= earlier[i];
    }
    return of(counts);
  }

  private static double seconds(long[] counts, double quantile) {
    double rank = quantile * counts[counts.length - 1];
    if (rank == 0) {
      return Double.NaN;
    }
    long[] bounds = DurationHistogram.boundsNanos();
    long lowerBound = 0;
    long below = 0;
    for (int i = 0; i < bounds.length; i++) {
      if (counts[i] >= rank) {
        double share = (rank - below) / (counts[i] - below);
        return (lowerBound + share * (bounds[i] - lowerBound)) / 1e9;
      }
      lowerBound = bounds[i];
      below = counts[i];
    }
    // The last bucket has no upper bound.
    return lowerBound / 1e9;
  }
}

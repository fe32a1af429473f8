package raftkv.monitoring.html;

import java.util.DoubleSummaryStatistics;

/** The vertical axis of a chart, which is divided into equal steps by grid lines. */
record Axis(double bottom, double top, int steps, boolean isLogarithmic) {

  /** From 0 to the next 1, 2 or 5 times a power of ten, but at least to 1. */
  static Axis linear(DoubleSummaryStatistics values) {
    double peak = Math.max(1, values.getMax());
    double power = Math.pow(10, Math.floor(Math.log10(peak)));
    for (int factor : new int[] {1, 2, 5}) {
      if (peak <= factor * power) {
        return new Axis(0, factor * power, 2, false);
      }
    }
    return new Axis(0, 10 * power, 2, false);
  }

  /** The powers of ten that enclose the values, which must be positive. */
  static Axis logarithmic(DoubleSummaryStatistics values) {
    boolean isEmpty = values.getCount() == 0;
    int high = isEmpty ? 0 : (int) Math.ceil(Math.log10(values.getMax()));
    int low = isEmpty ? -3 : Math.min(high - 1, (int) Math.floor(Math.log10(values.getMin())));
    return new Axis(Math.pow(10, low), Math.pow(10, high), high - low, true);
  }

  /** The position of a value, from 0 at the bottom to 1 at the top. */
  double position(double value) {
    return isLogarithmic ? Math.log10(value / bottom) / steps : value / top;
  }
}

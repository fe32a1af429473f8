package raftkv.monitoring;

import java.util.Arrays;
import raftkv.ports.DurationHistogram;

/** Metrics in the text format of Prometheus. Each family is written at once, as the format asks. */
final class PrometheusText {
  private static final double NANOS = 1e9;

  private final StringBuilder text = new StringBuilder(16 << 10);
  private String family = "";

  /** Begins a family whose values can go up and down. */
  PrometheusText gauge(String name, String help) {
    return begin(name, "gauge", help);
  }

  /** Begins a family whose values only grow while the process runs. */
  PrometheusText counter(String name, String help) {
    return begin(name, "counter", help);
  }

  /** Begins a family of durations in seconds. */
  PrometheusText histogram(String name, String help) {
    return begin(name, "histogram", help);
  }

  private PrometheusText begin(String name, String type, String help) {
    family = name;
    text.append("# HELP ").append(name).append(' ').append(help).append('\n');
    text.append("# TYPE ").append(name).append(' ').append(type).append('\n');
    return this;
  }

  /** Adds a value to the family, with pairs of label and text. */
  PrometheusText value(double value, String... labels) {
    return sample("", Double.toString(value), labels);
  }

  PrometheusText value(long value, String... labels) {
    return sample("", Long.toString(value), labels);
  }

  PrometheusText value(boolean value, String... labels) {
    return sample("", value ? "1" : "0", labels);
  }

  PrometheusText durations(DurationHistogram durations, String... labels) {
    long[] bounds = DurationHistogram.boundsNanos();
    long[] counts = durations.countsUpToBounds();
    for (int i = 0; i < counts.length; i++) {
      String bound = i < bounds.length ? Double.toString(bounds[i] / NANOS) : "+Inf";
      sample("_bucket", Long.toString(counts[i]), with(labels, "le", bound));
    }
    sample("_sum", Double.toString(durations.sumNanos() / NANOS), labels);
    return sample("_count", Long.toString(counts[counts.length - 1]), labels);
  }

  private static String[] with(String[] labels, String name, String value) {
    String[] more = Arrays.copyOf(labels, labels.length + 2);
    more[labels.length] = name;
    more[labels.length + 1] = value;
    return more;
  }

  private PrometheusText sample(String suffix, String value, String... labels) {
    text.append(family).append(suffix);
    for (int i = 0; i < labels.length; i += 2) {
      text.append(i == 0 ? '{' : ',').append(labels[i]).append("=\"");
      text.append(escaped(labels[i + 1])).append('"');
    }
    text.append(labels.length == 0 ? " " : "} ").append(value).append('\n');
    return this;
  }

  private static String escaped(String value) {
    return value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
  }

  @Override
  public String toString() {
    return text.toString();
  }
}

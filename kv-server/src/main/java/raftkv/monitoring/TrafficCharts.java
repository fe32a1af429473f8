package raftkv.monitoring;

import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import raftkv.html.Html;
import raftkv.monitoring.TrafficHistory.Sample;
import raftkv.monitoring.html.Chart;
import raftkv.monitoring.html.Chart.Series;

/** The charts of the status page. Their time axis grows with the history, minute by minute. */
final class TrafficCharts {
  private final List<Sample> samples;
  private final long nowNanos;

  TrafficCharts(List<Sample> samples, long nowNanos) {
    this.samples = samples;
    this.nowNanos = nowNanos;
  }

  /**
   * Adds the section.
   *
   * @param elections the ages of recent elections, in seconds
   */
  void addTo(Html page, List<Double> elections) {
    double seconds = samples.isEmpty() ? 0 : ageSeconds(samples.get(0));
    long wanted = Math.max(1, (long) Math.ceil(seconds / 60));
    int minutes = (int) Math.min(wanted, TrafficHistory.SPAN.toMinutes());
    boolean hasMarkers = elections.stream().anyMatch(age -> age <= 60.0 * minutes);
    Chart chart = new Chart(minutes, elections);
    page.section("Traffic", "on this node" + (hasMarkers ? "; dotted lines mark elections" : ""));
    page.open("div", "charts");
    chart.addRate(page, "Requests", series("", Sample::requestRate));
    chart.addRate(page, "Server errors", series("", Sample::errorRate));
    addLatency(page, chart, "Request latency", Sample::latency);
    addLatency(page, chart, "fsync latency", Sample::fsync);
    page.end().end();
  }

  private void addLatency(Html page, Chart chart, String title, Function<Sample, Quantiles> of) {
    chart.addLatency(
        page,
        title,
        series("p99", sample -> of.apply(sample).p99Seconds()),
        series("p50", sample -> of.apply(sample).p50Seconds()));
  }

  private Series series(String name, ToDoubleFunction<Sample> value) {
    return new Series(
        name,
        samples.stream()
            .map(sample -> new Chart.Point(ageSeconds(sample), value.applyAsDouble(sample)))
            .toList());
  }

  private double ageSeconds(Sample sample) {
    return (nowNanos - sample.atNanos()) / 1e9;
  }
}

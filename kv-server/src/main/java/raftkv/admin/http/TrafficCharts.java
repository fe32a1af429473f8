package raftkv.admin.http;

import java.util.List;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import raftkv.admin.html.Chart;
import raftkv.admin.html.Chart.Series;
import raftkv.admin.html.Html;
import raftkv.admin.html.Units;
import raftkv.admin.http.TrafficHistory.Sample;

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
    chart.addTo(page, "Requests", Units::rate, List.of(series("", Sample::requestRate)));
    chart.addTo(page, "Server errors", Units::rate, List.of(series("", Sample::errorRate)));
    chart.addTo(page, "Request latency", Units::latency, quantiles(Sample::latency));
    chart.addTo(page, "fsync latency", Units::latency, quantiles(Sample::fsync));
    page.end().end();
  }

  private List<Series> quantiles(Function<Sample, Quantiles> of) {
    return List.of(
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

package raftkv.monitoring.html;

import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.function.DoubleFunction;
import raftkv.html.Html;
import raftkv.html.Units;

/**
 * A line chart of the last minutes, as inline SVG. The plot stretches to any width; all text is
 * outside it, so that it keeps its size.
 *
 * @param minutes the time that the horizontal axis spans
 * @param markers the ages in seconds of events to mark with vertical lines
 */
public record Chart(int minutes, List<Double> markers) {
  private static final int WIDTH = 900;
  private static final int HEIGHT = 200;

  /** A measurement, or a gap in the line if the value is NaN. */
  public record Point(double ageSeconds, double value) {
    boolean isGap() {
      return Double.isNaN(value);
    }
  }

  /**
   * One line.
   *
   * @param name empty if the chart has no other line
   * @param points oldest first
   */
  public record Series(String name, List<Point> points) {
    double latest() {
      return points.isEmpty() ? Double.NaN : points.getLast().value;
    }

    boolean hasValueAt(int index) {
      return index >= 0 && index < points.size() && !points.get(index).isGap();
    }
  }

  /** Draws events per second. */
  public void addRate(Html page, String title, Series rate) {
    List<Series> lines = List.of(rate);
    add(page, title, lines, Axis.linear(values(lines)), Units::rate);
  }

  /** Draws latencies in seconds, on a log scale so that one outlier does not flatten the rest. */
  public void addLatency(Html page, String title, Series solid, Series dashed) {
    List<Series> lines = List.of(solid, dashed);
    add(page, title, lines, Axis.logarithmic(values(lines)), Units::latency);
  }

  private static DoubleSummaryStatistics values(List<Series> lines) {
    return lines.stream()
        .flatMap(series -> series.points.stream())
        .filter(point -> !point.isGap())
        .mapToDouble(Point::value)
        .summaryStatistics();
  }

  private void add(
      Html page, String title, List<Series> lines, Axis axis, DoubleFunction<String> unit) {
    DoubleSummaryStatistics values = values(lines);
    page.open("div", "card chart").open("div", "spread").add("h3", "", title);
    page.add(
        "small", "", values.getCount() == 0 ? "no data" : "peak " + unit.apply(values.getMax()));
    page.end().open("div", "legend");
    for (int i = 0; i < lines.size(); i++) {
      addLegend(page, lines.get(i), style(i), unit);
    }
    page.end().open("div", "spread scale").add("small", "", unit.apply(axis.top()));
    if (axis.isLogarithmic()) {
      page.add("small", "", "log scale from " + unit.apply(axis.bottom()));
    }
    page.end();
    addPlot(page, title + " over the last " + minutes + " min", lines, axis);
    page.open("div", "spread").add("small", "", minutes + " min ago");
    page.add("small", "", "now").end().end();
  }

  private static String style(int line) {
    return line == 0 ? "solid" : "dashed";
  }

  private static void addLegend(
      Html page, Series series, String style, DoubleFunction<String> unit) {
    page.open("p", "");
    if (!series.name.isEmpty()) {
      page.open("svg", "key", "aria-hidden", "true").add("path", style, "", "d", "M1 5h14").end();
      page.add("small", "", series.name);
    }
    page.add("b", "", unit.apply(series.latest())).end();
  }

  private void addPlot(Html page, String label, List<Series> lines, Axis axis) {
    String box = "0 0 " + WIDTH + " " + HEIGHT;
    page.open(
        "svg",
        "plot",
        "viewBox",
        box,
        "preserveAspectRatio",
        "none",
        "role",
        "img",
        "aria-label",
        label);
    for (int step = 0; step <= axis.steps(); step++) {
      page.add("path", "grid", "", "d", "M0 " + HEIGHT * step / axis.steps() + "h" + WIDTH);
    }
    markers.stream()
        .filter(age -> age <= 60.0 * minutes)
        .forEach(age -> page.add("path", "marker", "", "d", "M" + x(age) + " 0v" + HEIGHT));
    page.add("path", "area", "", "d", path(lines.get(0), axis, true));
    for (int i = lines.size() - 1; i >= 0; i--) {
      page.add("path", style(i), "", "d", path(lines.get(i), axis, false));
    }
    page.add("path", "solid dots", "", "d", dots(lines.get(0), axis)).end();
  }

  /** One subpath for each run of points between gaps. */
  String path(Series series, Axis axis, boolean isArea) {
    StringBuilder path = new StringBuilder();
    for (int i = 0; i < series.points.size(); i++) {
      Point point = series.points.get(i);
      if (point.isGap()) {
        continue;
      }
      boolean isFirst = !series.hasValueAt(i - 1);
      path.append(isFirst ? 'M' : 'L').append(x(point.ageSeconds)).append(' ');
      path.append(isFirst && isArea ? HEIGHT + "V" : "").append(y(point, axis));
      path.append(isArea && !series.hasValueAt(i + 1) ? "V" + HEIGHT : "");
    }
    return path.toString();
  }

  /** A dot for each point between two gaps, which no line would show. */
  String dots(Series series, Axis axis) {
    StringBuilder path = new StringBuilder();
    for (int i = 0; i < series.points.size(); i++) {
      if (series.hasValueAt(i) && !series.hasValueAt(i - 1) && !series.hasValueAt(i + 1)) {
        Point point = series.points.get(i);
        path.append("M" + x(point.ageSeconds) + " " + y(point, axis) + "h0");
      }
    }
    return path.toString();
  }

  private long x(double ageSeconds) {
    return Math.round(WIDTH * (1 - ageSeconds / (60.0 * minutes)));
  }

  private static long y(Point point, Axis axis) {
    return Math.round(HEIGHT * (1 - axis.position(point.value)));
  }
}

package raftkv.admin.html;

import java.util.List;
import java.util.function.DoubleFunction;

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
  private static final String GRID = "M0 0h900M0 100h900M0 200h900";

  /** A measurement, or a gap in the line if the value is NaN. */
  public record Point(double ageSeconds, double value) {}

  /**
   * One line.
   *
   * @param name empty if the chart has no other line
   * @param points oldest first
   */
  public record Series(String name, List<Point> points) {
    double latest() {
      return points.isEmpty() ? Double.NaN : points.get(points.size() - 1).value;
    }

    double peak() {
      return points.stream()
          .mapToDouble(Point::value)
          .filter(value -> !Double.isNaN(value))
          .max()
          .orElse(Double.NaN);
    }
  }

  /** Draws the first series as a solid line over a filled area, and any others dashed. */
  public void addTo(Html page, String title, DoubleFunction<String> unit, List<Series> lines) {
    Series first = lines.get(0);
    double top = axisTop(first.peak());
    page.open("div", "card chart").open("div", "spread").add("h3", "", title);
    page.add("small", "", "peak " + unit.apply(first.peak())).end().open("div", "legend");
    for (int i = 0; i < lines.size(); i++) {
      addLegend(page, lines.get(i), style(i), unit);
    }
    page.end().add("small", "scale", unit.apply(top));
    page.open(
        "svg",
        "plot",
        "viewBox",
        "0 0 " + WIDTH + " " + HEIGHT,
        "preserveAspectRatio",
        "none",
        "role",
        "img",
        "aria-label",
        title + " over the last " + minutes + " min");
    page.add("path", "grid", "", "d", GRID).add("path", "area", "", "d", path(first, top, true));
    for (int i = lines.size() - 1; i >= 0; i--) {
      page.add("path", style(i), "", "d", path(lines.get(i), top, false));
    }
    markers.stream()
        .filter(age -> age <= 60.0 * minutes)
        .forEach(age -> page.add("path", "marker", "", "d", "M" + x(age) + " 0v" + HEIGHT));
    page.end().open("div", "spread").add("small", "", minutes + " min ago");
    page.add("small", "", "now").end().end();
  }

  private static String style(int line) {
    return line == 0 ? "first" : "second";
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

  /** The smallest number of the form 1, 2 or 5 times a power of ten that is at least the peak. */
  static double axisTop(double peak) {
    if (Double.isNaN(peak) || peak <= 0) {
      return 1;
    }
    double power = Math.pow(10, Math.floor(Math.log10(peak)));
    for (int factor : new int[] {1, 2, 5}) {
      if (peak <= factor * power) {
        return factor * power;
      }
    }
    return 10 * power;
  }

  /** One subpath for each run of points between gaps. A run of one point shows as a dot. */
  String path(Series series, double top, boolean isArea) {
    StringBuilder path = new StringBuilder();
    boolean isInRun = false;
    for (Point point : series.points) {
      if (Double.isNaN(point.value)) {
        path.append(isInRun && isArea ? "V" + HEIGHT : "");
        isInRun = false;
        continue;
      }
      long x = x(point.ageSeconds);
      long y = Math.round(HEIGHT * (1 - point.value / top));
      if (!isInRun) {
        path.append('M').append(x).append(' ').append(isArea ? HEIGHT : y);
      }
      path.append('L').append(x).append(' ').append(y);
      isInRun = true;
    }
    return path.append(isInRun && isArea ? "V" + HEIGHT : "").toString();
  }

  private long x(double ageSeconds) {
    return Math.round(WIDTH * (1 - ageSeconds / (60.0 * minutes)));
  }
}

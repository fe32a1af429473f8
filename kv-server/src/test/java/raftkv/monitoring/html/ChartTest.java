package raftkv.monitoring.html;

import static java.lang.Double.NaN;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.html.Html;
import raftkv.monitoring.html.Chart.Point;
import raftkv.monitoring.html.Chart.Series;

class ChartTest {
  /** One unit of the plot's width is one second. */
  private final Chart chart = new Chart(15, List.of(100.0, 901.0));

  @Test
  void aGapInterruptsTheLineAndAnIsolatedPointIsADot() {
    Series series =
        new Series(
            "",
            List.of(new Point(900, 0), new Point(600, 5), new Point(300, NaN), new Point(0, 10)));
    Axis axis = new Axis(0, 10, 2, false);

    assertThat(chart.path(series, axis, false)).isEqualTo("M0 200L300 100M900 0");
    assertThat(chart.path(series, axis, true)).isEqualTo("M0 200V200L300 100V200M900 200V0V200");
    assertThat(chart.dots(series, axis)).isEqualTo("M900 0h0");
  }

  @Test
  void latestValuePeakAndScaleAreAlsoText() {
    String page = draw(new Point(10, 0.13), new Point(0, 0.001_24));

    assertThat(page)
        .contains("<b>1.2 ms</b>", "peak 130 ms", ">1 s<", "log scale from 1 ms")
        .contains("d=\"M890 59L900 194\"", "d=\"M800 0v200\"")
        .containsOnlyOnce("class=\"marker\"");
  }

  @Test
  void aChartWithoutMeasurementsShowsNoValue() {
    assertThat(draw()).contains("no data").doesNotContain("NaN");
    assertThat(draw(new Point(0, NaN))).contains("no data").doesNotContain("NaN");
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "0.2, 1", "1.1, 2", "480, 500", "501, 1000", "34223, 50000"})
  void aLinearAxisEndsAtARoundNumber(double peak, double top) {
    assertThat(Axis.linear(DoubleStream.of(peak).summaryStatistics()).top()).isEqualTo(top);
  }

  @Test
  void aLogarithmicAxisSpansAtLeastOnePowerOfTen() {
    assertThat(Axis.logarithmic(DoubleStream.of(10).summaryStatistics()))
        .isEqualTo(new Axis(1, 10, 1, true));
  }

  private String draw(Point... points) {
    Html page = new Html("", 0);
    chart.addLatency(
        page, "fsync", new Series("p99", List.of(points)), new Series("p50", List.of()));
    return page.toString();
  }
}

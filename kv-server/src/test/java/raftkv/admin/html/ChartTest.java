package raftkv.admin.html;

import static java.lang.Double.NaN;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.admin.html.Chart.Point;
import raftkv.admin.html.Chart.Series;

class ChartTest {
  /** One unit of the plot's width is one second. */
  private final Chart chart = new Chart(15, List.of(100.0, 901.0));

  @Test
  void aGapInterruptsTheLineAndItsArea() {
    Series series =
        new Series(
            "",
            List.of(new Point(900, 0), new Point(600, 5), new Point(300, NaN), new Point(0, 10)));

    assertThat(chart.path(series, 10, false)).isEqualTo("M0 200L0 200L300 100M900 0L900 0");
    assertThat(chart.path(series, 10, true))
        .isEqualTo("M0 200L0 200L300 100V200M900 200L900 0V200");
  }

  @Test
  void latestValuePeakAndScaleAreAlsoText() {
    String page = draw(new Point(10, 0.13), new Point(0, 0.001_24));

    assertThat(page)
        .contains("<b>1.2 ms</b>", "peak 130 ms", ">200 ms<", "d=\"M800 0v200\"")
        .containsOnlyOnce("class=\"marker\"");
  }

  @Test
  void aChartWithoutMeasurementsShowsNoValue() {
    assertThat(draw()).contains("<b>–</b>").doesNotContain("NaN");
    assertThat(draw(new Point(0, NaN))).contains("<b>–</b>").doesNotContain("NaN");
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 1", "1.1, 2", "480, 500", "501, 1000", "34223, 50000"})
  void theAxisEndsAtARoundNumber(double peak, double top) {
    assertThat(Chart.axisTop(peak)).isEqualTo(top);
  }

  private String draw(Point... points) {
    Html page = new Html("", 0);
    chart.addTo(page, "fsync", Units::latency, List.of(new Series("p99", List.of(points))));
    return page.toString();
  }
}

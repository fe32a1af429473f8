package raftkv.e2e.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the shipped alerts on scraped metrics, as if these had not changed for ten minutes. */
public final class AlertCheck {
  private static final String PROMTOOL = "promtool";

  private final StringBuilder cases = new StringBuilder();

  public static boolean isAvailable() {
    return Stream.of(System.getenv("PATH").split(":"))
        .anyMatch(folder -> Files.isExecutable(Path.of(folder, PROMTOOL)));
  }

  /**
   * Expects that the alert fires, or that it does not.
   *
   * @param scrapes the text of {@code /metrics}, by node id
   */
  public void expect(String alert, boolean fires, Map<Integer, String> scrapes) {
    cases.append("  - interval: 1m\n    input_series:\n");
    scrapes.forEach((id, text) ->
        text.lines()
            .filter(line -> line.startsWith("raftkv_"))
            .forEach(line -> addSeries(id, line)));
    cases.append(
        """
            promql_expr_test:
              - expr: 'count(ALERTS{alertstate="firing",alertname="%s"}) or vector(0)'
                eval_time: 10m
                exp_samples: [{labels: '{}', value: %d}]
        """
            .formatted(alert, fires ? 1 : 0));
  }

  private void addSeries(int id, String line) {
    int blank = line.lastIndexOf(' ');
    String series = line.substring(0, blank);
    String target = "{job=\"raftkv\",instance=\"kv" + id + "\"";
    String labeled =
        series.contains("{") ? series.replace("{", target + ",") : series + target + "}";
    cases.append(
        "      - {series: '%s', values: '%sx10'}\n".formatted(labeled, line.substring(blank + 1)));
  }

  /** Checks all expectations. */
  public void verify(Path directory) throws IOException {
    Path rules = Installation.home().resolve("monitoring/alerts.yml");
    Path file = directory.resolve("scraped_test.yml");
    Files.writeString(file, "rule_files: ['" + rules + "']\ntests:\n" + cases);
    List<String> command = List.of(PROMTOOL, "test", "rules", file.toString());
    Program run = Program.run(directory, Map.of(), Duration.ofMinutes(1), command);
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
  }
}

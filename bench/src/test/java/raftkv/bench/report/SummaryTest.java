package raftkv.bench.report;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** From lines of results to tables. */
class SummaryTest {
  @TempDir private Path directory;

  private void level(String target, int round, double perSecond) throws IOException {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("part", "matrix");
    line.put("round", Integer.toString(round));
    line.put("system", target);
    line.put("version", "7");
    line.put("target", target);
    line.put("operation", "put");
    line.put("in_flight", 256);
    line.put("rate", 0);
    line.put("operations", perSecond * 16);
    line.put("per_second", perSecond);
    line.put("p99_us", 1e7 / perSecond);
    line.put("server_cpu_s_per_10k", 1_000 / perSecond);
    line.put("client_cpu_s_per_10k", 0.9);
    line.put("machine_speed", 100 * round);
    JsonLines.append(directory.resolve("levels.jsonl"), line);
  }

  private void threeRounds() throws IOException {
    double[] ours = {400, 500, 900};
    double[] theirs = {100, 200, 1_000};
    for (int round = 1; round <= 3; round++) {
      level("raftkv", round, ours[round - 1]);
      level("etcd", round, theirs[round - 1]);
    }
  }

  /** What the program prints. */
  private String summary() throws IOException {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    PrintStream out = System.out;
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      Summary.main(new String[] {directory.toString()});
    } finally {
      System.setOut(out);
    }
    return printed.toString(StandardCharsets.UTF_8).replace(System.lineSeparator(), "\n");
  }

  @Test
  void ratesAreMediansAndRatiosAreTakenWithinARound() throws IOException {
    threeRounds();
    // A round in which one of the two was not measured, as in a run that was broken off.
    level("raftkv", 4, 500);

    assertThat(summary())
        .contains("etcd 7, raftkv 7. ")
        .contains("| raftkv | 500; 20 |")
        .contains("| etcd | 200; 50 |")
        .contains("| put, 256: rate | 2.50 (0.90–4.00) | – | – | – |")
        .contains("| put, 256: p99 | 2.50 (0.90–4.00) | – | – | – |")
        .contains("The machine ran at a median of 0.50 of its best speed, and at least 0.25.");
  }

  @Test
  void whatIsWorseThanAPeerStandsOut() throws IOException {
    level("raftkv", 1, 50);
    level("etcd", 1, 100);

    assertThat(summary()).contains("| put, 256: rate | **0.50** (0.50–0.50) |");
  }

  @Test
  void theClientsCpuTimeIsReportedPerOperation() throws IOException {
    level("raftkv", 1, 50);

    assertThat(summary()).contains("CPU time of the client").contains("| raftkv | 90 |\n");
  }
}

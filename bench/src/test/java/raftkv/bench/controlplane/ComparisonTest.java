package raftkv.bench.controlplane;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ComparisonTest {
  private final List<String> lines = new ArrayList<>();
  private final Results results = new Results(lines::add);

  private void add(String system, String size, double rate, double elections) {
    Figures figures = new Figures();
    figures.put("rate", rate);
    figures.put(Figures.ELECTIONS, elections);
    figures.failUnlessZero(Figures.ELECTIONS);
    results.add(system, size, "updates", figures);
  }

  @Test
  void comparesMediansButHidesNoElection() {
    add("raftkv", "1g", 12, 0);
    add("raftkv", "2g", 90, 0);
    add("raftkv", "2g", 1, 1);
    add("raftkv", "2g", 6, 0);
    add("etcd", "2g", 2, 0);
    results.summarize("1g");
    assertThat(lines)
        .contains(
            "| 2g | updates | rate | 6 (1–90) | 2 | 3 | 0.500 |",
            "| 2g | updates | elections | 1 | 0 | - | - |");
    assertThat(results.failures()).containsExactly("raftkv 2g updates");
  }

  @Test
  void aRatioIsTheQuotientOfItsRow() {
    double[][] rounds = {{10, 5, 10}, {20, 4, 40}, {30, 10, 15}};
    for (double[] rates : rounds) {
      add("raftkv", "1g", rates[0], 0);
      add("etcd", "1g", rates[1], 0);
      add("baseline", "1g", rates[2], 0);
    }
    results.summarize("1g");
    assertThat(lines)
        .contains("| 1g | updates | rate | 20 (10–30) | 5 (4–10) | 4 | 15 (10–40) | 1.33 | - |");
  }
}

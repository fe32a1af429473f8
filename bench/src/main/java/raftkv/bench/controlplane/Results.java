package raftkv.bench.controlplane;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.DoubleStream;
import raftkv.bench.report.Markdown;
import raftkv.bench.report.Spread;

/** Prints each result at once, and the medians and ratios at the end. */
final class Results {
  /** A median would hide a single occurrence of these. */
  private static final Set<String> SUMMED =
      Set.of(Figures.REJECTED, Figures.ELECTIONS, Figures.EXITS);

  private record Row(String size, String phase, String figure) {}

  private final Consumer<String> out;
  private final Map<Row, Map<String, List<Double>>> samples = new LinkedHashMap<>();
  private final List<String> failures = new ArrayList<>();

  Results(Consumer<String> out) {
    this.out = out;
  }

  void add(String system, String size, String phase, Figures figures) {
    String name = String.join(" ", system, size, phase);
    out.accept(name + ": " + figures);
    if (figures.hasFailed()) {
      failures.add(name);
    }
    figures.values.forEach(
        (figure, value) ->
            samples
                .computeIfAbsent(new Row(size, phase, figure), row -> new HashMap<>())
                .computeIfAbsent(system, unused -> new ArrayList<>())
                .add(value));
  }

  List<String> failures() {
    return List.copyOf(failures);
  }

  /** Prints the figures that have several samples or something to be compared with. */
  void summarize(String firstSize) {
    List<List<String>> rows = new ArrayList<>();
    samples.forEach(
        (row, bySystem) -> {
          boolean first = row.size().equals(firstSize);
          if (first && bySystem.values().stream().mapToInt(List::size).sum() == 1) {
            return;
          }
          double ours = summary(row, Settings.RAFTKV);
          double etcd = summary(row, Settings.ETCD);
          double base =
              first
                  ? Double.NaN
                  : summary(new Row(firstSize, row.phase(), row.figure()), Settings.RAFTKV);
          rows.add(
              List.of(
                  row.size(),
                  row.phase(),
                  row.figure(),
                  cell(ours),
                  cell(etcd),
                  cell(ours / etcd),
                  cell(ours / base)));
        });
    if (!rows.isEmpty()) {
      List<String> head =
          List.of("size", "phase", "figure", "raftkv", "etcd", "to etcd", "to " + firstSize);
      Markdown.table("Medians; totals of rejected writes, elections and exits", head, rows)
          .forEach(out);
    }
  }

  private double summary(Row row, String system) {
    List<Double> found = samples.getOrDefault(row, Map.of()).get(system);
    if (found == null) {
      return Double.NaN;
    }
    DoubleStream values = found.stream().mapToDouble(Double::doubleValue);
    return SUMMED.contains(row.figure()) ? values.sum() : Spread.of(values).median();
  }

  private static String cell(double value) {
    return Double.isFinite(value) ? Markdown.number(value) : "-";
  }
}

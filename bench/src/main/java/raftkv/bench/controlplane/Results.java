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

/** Prints each result at once, and the medians, ranges and ratios at the end. */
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
    List<String> others =
        samples.values().stream().anyMatch(bySystem -> bySystem.containsKey(Settings.BASELINE))
            ? List.of(Settings.ETCD, Settings.BASELINE)
            : List.of(Settings.ETCD);
    List<List<String>> rows = new ArrayList<>();
    samples.forEach(
        (row, bySystem) -> {
          if (!row.size().equals(firstSize)
              || bySystem.values().stream().mapToInt(List::size).sum() > 1) {
            rows.add(cells(row, others, firstSize));
          }
        });
    List<String> head = new ArrayList<>(List.of("size", "phase", "figure", Settings.RAFTKV));
    others.forEach(other -> head.addAll(List.of(other, "to " + other)));
    head.add("to " + firstSize);
    if (!rows.isEmpty()) {
      Markdown.table(
              "Medians and ranges; totals of rejected writes, elections and exits", head, rows)
          .forEach(out);
    }
  }

  private List<String> cells(Row row, List<String> others, String firstSize) {
    List<Double> ours = samplesOf(row, Settings.RAFTKV);
    List<String> cells = new ArrayList<>(List.of(row.size(), row.phase(), row.figure()));
    cells.add(cell(spread(ours)));
    for (String other : others) {
      List<Double> theirs = samplesOf(row, other);
      cells.add(cell(spread(theirs)));
      cells.add(cell(ratio(ours, theirs)));
    }
    Row base = new Row(firstSize, row.phase(), row.figure());
    cells.add(cell(ratio(ours, row.equals(base) ? List.of() : samplesOf(base, Settings.RAFTKV))));
    return cells;
  }

  private List<Double> samplesOf(Row row, String system) {
    List<Double> found = samples.getOrDefault(row, Map.of()).getOrDefault(system, List.of());
    return SUMMED.contains(row.figure()) && !found.isEmpty()
        ? List.of(found.stream().mapToDouble(Double::doubleValue).sum())
        : found;
  }

  /** The quotient of the medians, so that it follows from the row. */
  private static Spread ratio(List<Double> ours, List<Double> theirs) {
    return Spread.of(
        ours.isEmpty() || theirs.isEmpty()
            ? DoubleStream.empty()
            : DoubleStream.of(spread(ours).median() / spread(theirs).median()));
  }

  private static Spread spread(List<Double> values) {
    return Spread.of(values.stream().mapToDouble(Double::doubleValue));
  }

  private static String cell(Spread spread) {
    if (spread.count() == 0 || !Double.isFinite(spread.most())) {
      return "-";
    }
    String median = Markdown.number(spread.median());
    return spread.count() == 1
        ? median
        : median
            + " ("
            + Markdown.number(spread.least())
            + "–"
            + Markdown.number(spread.most())
            + ")";
  }
}

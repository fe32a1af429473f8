package raftkv.bench.controlplane;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import raftkv.bench.report.Markdown;

/** The result of one phase on one cluster. */
final class Figures {
  static final String REJECTED = "rejected";
  static final String ELECTIONS = "elections";
  static final String EXITS = "exits";
  static final double MB = 1e6;

  final Map<String, Double> values = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();
  private boolean failed;

  static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }

  void put(String name, double value) {
    values.put(name, value);
  }

  void note(String text) {
    notes.add(text);
  }

  void fail(String reason) {
    failed = true;
    note("FAILED: " + reason);
  }

  void failUnlessZero(String name) {
    if (values.getOrDefault(name, 0.0) > 0) {
      fail(name + " should be 0");
    }
  }

  boolean hasFailed() {
    return failed;
  }

  @Override
  public String toString() {
    Stream<String> numbers =
        values.entrySet().stream()
            .map(figure -> figure.getKey() + " " + Markdown.number(figure.getValue()));
    return Stream.concat(numbers, notes.stream()).collect(Collectors.joining("; "));
  }
}

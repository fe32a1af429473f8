package raftkv.bench.report;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;

/** Tables in Markdown, and figures as they stand there: three digits that mean something. */
public final class Markdown {
  private Markdown() {}

  /** A heading, and a table with a line for each row. */
  public static List<String> table(String title, List<String> head, List<List<String>> rows) {
    List<String> lines = new ArrayList<>(List.of("", "### " + title, "", row(head)));
    lines.add(row(Collections.nCopies(head.size(), "---")));
    rows.forEach(row -> lines.add(row(row)));
    return lines;
  }

  private static String row(List<String> cells) {
    return "| " + String.join(" | ", cells) + " |";
  }

  public static String number(double value) {
    double size = Math.abs(value);
    if (size >= 100 || value == Math.rint(value)) {
      return String.format(Locale.ROOT, "%,.0f", value);
    }
    return String.format(Locale.ROOT, size >= 10 ? "%.1f" : size >= 1 ? "%.2f" : "%.3f", value);
  }
}

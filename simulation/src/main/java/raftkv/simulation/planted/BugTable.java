package raftkv.simulation.planted;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The generated table in simulation/bugs/README.md. It is the only place that stores seeds, and
 * each is only a hint at where to begin the search. Thread-safe.
 */
final class BugTable {
  private static final String BEGIN = "<!-- planted bugs, written by simulation/plant -->\n";
  private static final String END = "<!-- end of planted bugs -->";
  private static final String HEADER =
      "| bug | mistake | rule | checker | seed |\n|---|---|---|---|---|\n";
  private static final Pattern ROW =
      Pattern.compile("(?m)^\\| (\\S+) \\|.*\\| ([^|]+) \\| ([0-9]+) \\|$");
  private static final String OPEN = "open: ";
  private static final String SURVIVED = "survived";
  private static final long FIRST_SEED = 1;

  /** The columns that come from a run. The others come from the bug's file. */
  private record Row(String checker, long seed) {
    boolean isCaught() {
      return !checker.equals(SURVIVED) && !checker.startsWith(OPEN);
    }
  }

  private final Path file;
  private final List<Bug> bugs;
  private final String before;
  private final String after;

  // Guarded by this.
  private final SortedMap<String, Row> rows = new TreeMap<>();

  /** Reads the table from a file. {@code bugs} are all bugs, also those that will not be run. */
  BugTable(Path file, List<Bug> bugs) throws IOException {
    this.file = file;
    this.bugs = bugs;
    String text = Files.readString(file).replace("\r\n", "\n");
    int begin = text.indexOf(BEGIN);
    int end = text.indexOf(END);
    if (begin < 0 || end < begin) {
      throw new IllegalArgumentException(file + " lacks the marks around its table");
    }
    this.before = text.substring(0, begin);
    this.after = text.substring(end);
    Matcher row = ROW.matcher(text).region(begin, end);
    while (row.find()) {
      rows.put(row.group(1), new Row(row.group(2), Long.parseLong(row.group(3))));
    }
  }

  /** The seed that last caught the bug, or the first seed if none has. */
  synchronized long hint(Bug bug) {
    Row row = rows.get(bug.name());
    return row == null ? FIRST_SEED : row.seed();
  }

  /** Replaces one row and writes the file, so that an interrupted run keeps its results. */
  synchronized void update(BugResult result) throws IOException {
    Bug bug = result.bug();
    rows.put(
        bug.name(),
        result.isCaught()
            ? new Row(result.checker(), result.lastSeed())
            : new Row(result.isMissed() ? SURVIVED : OPEN + bug.open(), hint(bug)));
    Files.writeString(file, before + BEGIN + format() + after);
  }

  private String format() {
    StringBuilder lines = new StringBuilder();
    int caught = 0;
    for (Bug bug : bugs) {
      Row row = rows.get(bug.name());
      if (row != null) {
        caught += row.isCaught() ? 1 : 0;
        String seed = Long.toString(row.seed());
        String cells = String.join(" | ", bug.name(), bug.words(), bug.rule(), row.checker(), seed);
        lines.append("| ").append(cells).append(" |\n");
      }
    }
    return bugs.size() + " bugs planted, " + caught + " caught.\n\n" + HEADER + lines;
  }
}

package raftkv.simulation.planted;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result for one planted bug.
 *
 * @param seeds how many seeds were run
 * @param failure the last seed's failure, beginning with the checker's name; null if no seed
 *     detected the bug
 */
record BugResult(Bug bug, long seeds, double seconds, @Nullable String failure) {
  boolean isCaught() {
    return failure != null;
  }

  /** The name of the checker that detected the bug. */
  String checker() {
    String saw = failure;
    if (saw == null) {
      return "none";
    }
    int colon = saw.indexOf(": ");
    return colon < 0 ? saw : saw.substring(0, colon);
  }

  boolean isCaughtByExpectedChecker() {
    return isCaught() && (bug.checkers().isEmpty() || bug.checkers().contains(checker()));
  }

  /** Whether the simulator should have detected the bug but did not. */
  boolean isMissed() {
    return !isCaught() && bug.open().isEmpty();
  }

  /** One line of progress output. */
  String line() {
    return String.format(
        Locale.ROOT,
        "%-8s %-40s %3d seeds %5.1f s  %s",
        isCaught() ? "caught" : isMissed() ? "SURVIVED" : "open",
        bug.name(),
        seeds,
        seconds,
        failure == null ? whyUndetected() : firstLine(failure));
  }

  private String whyUndetected() {
    String property = bug.breaks().name().toLowerCase(Locale.ROOT);
    return isMissed() ? "no checker noticed that it breaks " + property : bug.open();
  }

  private static String firstLine(String text) {
    return text.lines()
        .findFirst()
        .orElse("")
        .transform(line -> line.substring(0, Math.min(line.length(), 120)));
  }

  /** A row of the table in simulation/bugs/README.md. */
  String row() {
    return String.format(
        Locale.ROOT,
        "| %s | %s | %s | %s |",
        bug.name(),
        bug.words(),
        bug.rule(),
        isCaught() ? checker() : "open: " + bug.open());
  }
}

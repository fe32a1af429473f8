package raftkv.simulation.planted;

import java.util.Locale;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The result for one planted bug.
 *
 * @param firstSeed where the search began
 * @param lastSeed where it ended
 * @param failure the last seed's failure, beginning with the checker's name; null if no seed
 *     detected the bug
 */
record BugResult(Bug bug, long firstSeed, long lastSeed, @Nullable String failure) {
  /**
   * Runs seeds from {@code first} on, until one fails with the bug. That seed must pass without the
   * bug, or else it proves nothing. Both functions return the failure of a seed, or null.
   */
  static BugResult search(
      Bug bug,
      long first,
      int maxSeeds,
      LongFunction<@Nullable String> withBug,
      LongFunction<@Nullable String> withoutBug) {
    for (long seed = first; seed < first + maxSeeds; seed++) {
      String failure = withBug.apply(seed);
      if (failure == null) {
        continue;
      }
      String control = withoutBug.apply(seed);
      if (control != null) {
        throw new IllegalStateException(
            "seed %d%s fails without %s: %s".formatted(seed, bug.scenario(), bug.name(), control));
      }
      return new BugResult(bug, first, seed, failure);
    }
    return new BugResult(bug, first, first + maxSeeds - 1, null);
  }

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

  /** One line of progress output. */
  String line(double seconds) {
    return String.format(
        Locale.ROOT,
        "%-8s %-40s %-18s %5.1f s  %s",
        isCaught() ? "caught" : "SURVIVED",
        bug.name(),
        "seeds " + firstSeed + ".." + lastSeed,
        seconds,
        failure == null ? whyUndetected() : firstLine(failure));
  }

  private String whyUndetected() {
    return "no checker noticed that it breaks " + bug.breaks().name().toLowerCase(Locale.ROOT);
  }

  private static String firstLine(String text) {
    return text.lines()
        .findFirst()
        .orElse("")
        .transform(line -> line.substring(0, Math.min(line.length(), 120)));
  }
}

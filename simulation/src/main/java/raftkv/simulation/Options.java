package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.findings.EventCounts;

/**
 * What the seed runner is asked for.
 *
 * @param scenario the standard one by default
 * @param jobs seeds at a time
 * @param flags the options without a value
 * @param limits what is left out of the seeds
 */
record Options(
    long fromSeed, long toSeed, Scenario scenario, int jobs, List<String> flags, RunLimits limits) {
  static final String USAGE =
      "usage: simulation/run --seed N [--trace] | --seeds A..B [ --members | --recovery] [--users] [--cold]\n"
          + "       [--log] [--jobs N] [--shrink] [--keep-going] [--faults N] [--clients N] [--without KIND,KIND...]";

  private static final List<String> FLAGS =
      List.of(
          "--members",
          "--users",
          "--recovery",
          "--cold",
          "--trace",
          "--log",
          "--shrink",
          "--keep-going");

  /** Reads the command line; null if it cannot be understood. */
  static @Nullable Options parse(String[] words) {
    String seeds = "";
    int jobs = 1;
    List<String> flags = new ArrayList<>();
    RunLimits limits = RunLimits.NONE;
    try {
      for (int i = 0; i < words.length; i++) {
        switch (words[i]) {
          case "--seed", "--seeds" -> seeds = words[++i];
          case "--jobs" -> jobs = Integer.parseInt(words[++i]);
          case "--faults" -> limits = limits.withFaults(Long.parseLong(words[++i]));
          case "--clients" -> limits = limits.withClients(Integer.parseInt(words[++i]));
          case "--without" -> limits = without(limits, words[++i]);
          default -> flags.add(words[i]);
        }
      }
      String[] ends = seeds.split("\\.\\.", 2);
      long from = Long.parseLong(ends[0]);
      long to = Long.parseLong(ends[ends.length - 1]);
      Scenario scenario =
          new Scenario(
              flags.contains("--members"),
              flags.contains("--users"),
              flags.contains("--recovery"),
              flags.contains("--cold"));
      return jobs < 1 || !FLAGS.containsAll(flags)
          ? null
          : new Options(from, to, scenario, jobs, List.copyOf(flags), limits);
    } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException unreadable) {
      return null;
    }
  }

  /** Whether each line of the trace is shown. */
  boolean traced() {
    return flags.contains("--trace");
  }

  /** Whether the logs of the nodes and the notes of the run are shown. */
  boolean logs() {
    return flags.contains("--log");
  }

  /** Whether a failing seed is made smaller. */
  boolean shrinks() {
    return flags.contains("--shrink");
  }

  /** Whether the other seeds are run although one has failed. */
  boolean keepsGoing() {
    return flags.contains("--keep-going");
  }

  private static RunLimits without(RunLimits limits, String kinds) {
    List<EventCounts.Kind> without = new ArrayList<>(limits.without());
    for (String kind : kinds.split(",", -1)) {
      without.add(EventCounts.Kind.valueOf(kind));
    }
    return new RunLimits(limits.faults(), limits.clients(), without);
  }
}

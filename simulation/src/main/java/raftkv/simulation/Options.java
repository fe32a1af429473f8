package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.findings.EventCounts;
import raftkv.state.model.RaiseLevel;

/**
 * What the seed runner is asked for.
 *
 * @param scenario the newest level without membership changes by default
 * @param jobs seeds at a time
 * @param traced whether each line of the trace is shown
 * @param shrinks whether a failing seed is made smaller
 * @param keepsGoing whether the other seeds are run although one has failed
 * @param limits what is left out of the seeds
 */
record Options(
    long fromSeed,
    long toSeed,
    Scenario scenario,
    int jobs,
    boolean traced,
    boolean shrinks,
    boolean keepsGoing,
    RunLimits limits) {
  static final String USAGE =
      "usage: simulation/run --seed N [--trace] | --seeds A..B [--level N | --members] [--users]\n"
          + "       [--jobs N] [--shrink] [--keep-going] [--faults N] [--clients N] [--without KIND,KIND...]";

  /** Reads the command line; null if it cannot be understood. */
  static @Nullable Options parse(String[] words) {
    String seeds = "";
    int level = RaiseLevel.NEWEST;
    boolean members = false;
    boolean users = false;
    int jobs = 1;
    boolean traced = false;
    boolean shrinks = false;
    boolean keepsGoing = false;
    RunLimits limits = RunLimits.NONE;
    try {
      for (int i = 0; i < words.length; i++) {
        switch (words[i]) {
          case "--seed", "--seeds" -> seeds = words[++i];
          case "--level" -> level = Integer.parseInt(words[++i]);
          case "--members" -> members = true;
          case "--users" -> users = true;
          case "--jobs" -> jobs = Integer.parseInt(words[++i]);
          case "--trace" -> traced = true;
          case "--shrink" -> shrinks = true;
          case "--keep-going" -> keepsGoing = true;
          case "--faults" -> limits = limits.withFaults(Long.parseLong(words[++i]));
          case "--clients" -> limits = limits.withClients(Integer.parseInt(words[++i]));
          case "--without" -> limits = without(limits, words[++i]);
          default -> {
            return null;
          }
        }
      }
      String[] ends = seeds.split("\\.\\.", 2);
      long from = Long.parseLong(ends[0]);
      long to = Long.parseLong(ends[ends.length - 1]);
      Scenario scenario = new Scenario(level, members, users);
      return jobs < 1
          ? null
          : new Options(from, to, scenario, jobs, traced, shrinks, keepsGoing, limits);
    } catch (IllegalArgumentException | ArrayIndexOutOfBoundsException unreadable) {
      return null;
    }
  }

  private static RunLimits without(RunLimits limits, String kinds) {
    List<EventCounts.Kind> without = new ArrayList<>(limits.without());
    for (String kind : kinds.split(",", -1)) {
      without.add(EventCounts.Kind.valueOf(kind));
    }
    return new RunLimits(limits.faults(), limits.clients(), without);
  }
}

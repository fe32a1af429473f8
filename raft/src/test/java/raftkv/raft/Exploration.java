package raftkv.raft;

import java.util.ArrayDeque;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;

/**
 * Visits every state that can be reached from a first one within bounds, each once, depth first. If
 * a step breaks a rule, the report has all steps that lead there.
 */
final class Exploration {
  private final long maxStates;
  private final LongSet visited = new LongSet();
  private final ArrayDeque<ExploreStep> path = new ArrayDeque<>();
  private long steps;
  private int deepest;
  private long highestCommit;
  private long admitted;
  private final Set<Integer> voterCounts = new TreeSet<>();

  /** Fails if there are more states than that. */
  Exploration(long maxStates) {
    this.maxStates = maxStates;
  }

  /** Visits all states that can be reached from that one. */
  void explore(ExploreState first) {
    visited.add(first.digest());
    goOn(first);
  }

  private void goOn(ExploreState state) {
    deepest = Math.max(deepest, path.size());
    highestCommit = Math.max(highestCommit, state.highestCommit());
    admitted += state.hasAdmitted() ? 1 : 0;
    voterCounts.add(state.committedVoters().size());
    for (ExploreStep step : state.steps()) {
      path.addLast(step);
      ExploreState next = take(state, step);
      steps++;
      if (visited.add(next.digest())) {
        if (visited.size() > maxStates) {
          throw new AssertionError("more than " + maxStates + " states: tighten the bounds");
        }
        goOn(next);
      }
      path.removeLast();
    }
  }

  private ExploreState take(ExploreState state, ExploreStep step) {
    try {
      return state.after(step);
    } catch (RuntimeException broken) {
      throw new AssertionError(broken.getMessage() + ", after\n" + story(path), broken);
    }
  }

  private static String story(Iterable<ExploreStep> path) {
    StringBuilder text = new StringBuilder();
    for (ExploreStep step : path) {
      text.append("  ").append(step).append('\n');
    }
    return text.toString();
  }

  long states() {
    return visited.size();
  }

  long steps() {
    return steps;
  }

  /** The highest index that was committed in any state. */
  long highestCommit() {
    return highestCommit;
  }

  /** The number of states in which an admitted node counts. */
  long admitted() {
    return admitted;
  }

  /** The numbers of voters that the committed entries had in any state. */
  Set<Integer> voterCounts() {
    return voterCounts;
  }

  /** A line with the numbers of this exploration. */
  String summary() {
    return String.format(
        Locale.ROOT,
        "%,d states, %,d steps, depth %d, committed up to %d, admitted in %,d states, voters %s",
        states(),
        steps,
        deepest,
        highestCommit,
        admitted,
        voterCounts);
  }

  /** A set of numbers that takes little more than eight bytes for each. */
  private static final class LongSet {
    private long[] table = new long[1 << 16];
    private int size;
    private boolean hasZero;

    int size() {
      return size;
    }

    /** Adds a number. Returns whether it is new. */
    boolean add(long value) {
      if (value == 0) {
        boolean isNew = !hasZero;
        hasZero = true;
        size += isNew ? 1 : 0;
        return isNew;
      }
      if (2L * size > table.length) {
        grow();
      }
      return put(table, value);
    }

    private boolean put(long[] into, long value) {
      int mask = into.length - 1;
      int place = (int) (value ^ (value >>> 32)) & mask;
      while (into[place] != 0) {
        if (into[place] == value) {
          return false;
        }
        place = (place + 1) & mask;
      }
      into[place] = value;
      size++;
      return true;
    }

    private void grow() {
      long[] larger = new long[table.length * 2];
      size = hasZero ? 1 : 0;
      for (long value : table) {
        if (value != 0) {
          put(larger, value);
        }
      }
      table = larger;
    }
  }
}

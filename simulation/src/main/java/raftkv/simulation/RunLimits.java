package raftkv.simulation;

import java.util.ArrayList;
import java.util.List;
import raftkv.simulation.findings.EventCounts;

/**
 * Limits the faults and clients of a seed, to find a smaller run that still fails.
 *
 * @param faults maximum number of faults
 * @param clients maximum number of clients
 * @param without kinds of faults that are excluded
 */
public record RunLimits(long faults, int clients, List<EventCounts.Kind> without) {
  /** No limits. */
  public static final RunLimits NONE = new RunLimits(Long.MAX_VALUE, Integer.MAX_VALUE, List.of());

  /** Copies the list. */
  public RunLimits {
    without = List.copyOf(without);
  }

  /** Whether the whole seed is run. */
  boolean isNone() {
    return equals(NONE);
  }

  RunLimits withFaults(long most) {
    return new RunLimits(most, clients, without);
  }

  RunLimits withClients(int most) {
    return new RunLimits(faults, most, without);
  }

  RunLimits without(EventCounts.Kind kind) {
    List<EventCounts.Kind> kinds = new ArrayList<>(without);
    kinds.add(kind);
    return new RunLimits(faults, clients, kinds);
  }

  /** As options of the command line. */
  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    if (faults != NONE.faults) {
      text.append(" --faults ").append(faults);
    }
    if (clients != NONE.clients) {
      text.append(" --clients ").append(clients);
    }
    for (int i = 0; i < without.size(); i++) {
      text.append(i == 0 ? " --without " : ",").append(without.get(i));
    }
    return text.toString();
  }
}

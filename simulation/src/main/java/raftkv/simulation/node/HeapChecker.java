package raftkv.simulation.node;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StateCapture;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.EventCounts.Kind;
import raftkv.simulation.findings.Violations;
import raftkv.state.KvStateMachine;

/**
 * Checks that a process applies no entry while its checkpoint keeps more replaced entries alive
 * than the seed allows (safety rule 12.7).
 */
final class HeapChecker {
  /** The state machine's counters at a capture. */
  private record Counters(long heapBytes, long allocatedBytes) {}

  private final NodeEnvironment environment;
  private final Violations violations;
  private final EventCounts counts;

  /** By index, for the captures since the last checkpoint began. */
  private final Map<Long, Counters> captures = new HashMap<>();

  private @Nullable Counters saving;

  /** The number of leader changes when the limit was reached; -1 while it is not. */
  private long leaderChanges = -1;

  HeapChecker(NodeEnvironment environment) {
    this.environment = environment;
    this.violations = environment.values().dependencies().violations();
    this.counts = environment.values().dependencies().counts();
  }

  StateCapture capture(KvStateMachine machine) {
    StateCapture capture = machine.captureState();
    captures.put(capture.index(), new Counters(machine.heapBytes(), machine.allocatedBytes()));
    return capture;
  }

  void onSaving(StateCapture capture) {
    saving = captures.get(capture.index());
    captures.clear();
  }

  void beforeApply(KvStateMachine machine) {
    if (exceedsLimit(machine)) {
      violations.violated(
          "heap", "node " + environment.id() + " applies beside a checkpoint that fills its heap");
    }
  }

  void afterApply(KvStateMachine machine) {
    if (exceedsLimit(machine)) {
      counts.count(Kind.CHECKPOINT_PAUSE);
      leaderChanges = counts.of(Kind.LEADER_CHANGE);
    }
  }

  boolean hasPausedApply() {
    return leaderChanges >= 0;
  }

  void onSaved() {
    if (hasPausedApply() && counts.of(Kind.LEADER_CHANGE) > leaderChanges) {
      counts.count(Kind.ELECTION_IN_CHECKPOINT_PAUSE);
    }
    leaderChanges = -1;
    saving = null;
  }

  private boolean exceedsLimit(KvStateMachine machine) {
    double limit = 1.25 * environment.tuning().pressure().pinnedBytes();
    return saving != null
        && Math.min(machine.allocatedBytes() - saving.allocatedBytes(), saving.heapBytes()) > limit
        && machine.retainedBytes() > limit;
  }
}

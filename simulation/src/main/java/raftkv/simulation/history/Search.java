package raftkv.simulation.history;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Checks the history of one key, once. */
final class Search {
  private static final int SLOTS = Long.SIZE;
  private static final int SHOWN_OPERATIONS = 12;

  private final List<Operation> history;
  private final long maxSteps;
  private final Register register = new Register();

  /**
   * Operations that were called but have not taken effect in all configurations. The array index is
   * the operation's bit in the masks.
   */
  private final @Nullable Operation[] open = new @Nullable Operation[SLOTS];

  private long optional;
  private Configurations possible = new Configurations(0);
  private long steps;

  Search(List<Operation> history, long maxSteps) {
    this.history = history;
    this.maxSteps = maxSteps;
    possible.add(Register.ABSENT, 0);
  }

  /** The call or the answer of an operation, as an event in time. */
  private record Event(long nanos, boolean isAnswer, Operation operation) {}

  Verdict run() {
    for (Event event : events()) {
      Verdict bad = event.isAnswer() ? onAnswer(event.operation()) : onCall(event.operation());
      if (bad != null) {
        return bad;
      }
    }
    return new Verdict.Linearizable(steps);
  }

  /**
   * Events in order of time. At the same instant, calls precede answers: such operations overlap.
   */
  private List<Event> events() {
    List<Event> events = new ArrayList<>(2 * history.size());
    for (Operation operation : history) {
      events.add(new Event(operation.invokedNanos(), false, operation));
      if (!operation.isUnknown()) {
        events.add(new Event(operation.returnedNanos(), true, operation));
      }
    }
    events.sort(Comparator.comparingLong(Event::nanos).thenComparing(Event::isAnswer));
    return events;
  }

  private @Nullable Verdict onCall(Operation operation) {
    int slot = slotOf(null);
    if (slot < 0) {
      return new Verdict.GaveUp("more than " + SLOTS + " concurrent operations at " + operation);
    }
    open[slot] = operation;
    if (operation.isUnknown()) {
      optional |= 1L << slot;
      possible = possible.with(optional, mask -> mask);
    }
    return null;
  }

  private @Nullable Verdict onAnswer(Operation operation) {
    int slot = slotOf(operation);
    Configurations after = new Configurations(optional);
    Configurations tried = new Configurations(optional);
    Deque<int[]> states = new ArrayDeque<>();
    Deque<long[]> masks = new ArrayDeque<>();
    possible.forEach((state, mask) -> {
      tried.add(state, mask);
      states.push(new int[] {state});
      masks.push(new long[] {mask});
    });
    while (!states.isEmpty()) {
      if (steps > maxSteps) {
        return new Verdict.GaveUp(steps + " steps reached the limit per key, at " + operation);
      }
      extend(states, masks, slot, tried, after);
    }
    if (after.isEmpty()) {
      return new Verdict.Violated(describe(operation));
    }
    open[slot] = null;
    possible = after.with(optional, mask -> mask & ~(1L << slot));
    releaseAppliedEverywhere();
    return null;
  }

  /**
   * Takes one configuration off the stack. If the answered operation has taken effect in it, it is
   * kept. Otherwise, each open operation that can take effect next gives a new configuration.
   */
  private void extend(
      Deque<int[]> states,
      Deque<long[]> masks,
      int target,
      Configurations tried,
      Configurations after) {
    int state = states.pop()[0];
    long mask = masks.pop()[0];
    steps++;
    if ((mask & 1L << target) != 0) {
      after.add(state, mask);
      return;
    }
    for (int slot = 0; slot < SLOTS; slot++) {
      Operation candidate = open[slot];
      long bit = 1L << slot;
      if (candidate == null || (mask & bit) != 0) {
        continue;
      }
      int next = register.next(candidate, state);
      if (next != Register.IMPOSSIBLE && tried.add(next, mask | bit)) {
        states.push(new int[] {next});
        masks.push(new long[] {mask | bit});
      }
    }
  }

  /** Frees the bits of operations of unknown fate that have taken effect in all configurations. */
  private void releaseAppliedEverywhere() {
    long released = possible.common() & optional;
    if (released == 0) {
      return;
    }
    for (int slot = 0; slot < SLOTS; slot++) {
      if ((released & 1L << slot) != 0) {
        open[slot] = null;
      }
    }
    optional &= ~released;
    possible = possible.with(optional, mask -> mask & ~released);
  }

  // Compares identity: two calls with equal fields are still different operations.
  @SuppressWarnings("ReferenceEquality")
  private int slotOf(@Nullable Operation operation) {
    for (int slot = 0; slot < SLOTS; slot++) {
      if (open[slot] == operation) {
        return slot;
      }
    }
    return -1;
  }

  private String describe(Operation culprit) {
    StringBuilder text = new StringBuilder("not linearizable: no order explains this answer:\n  ");
    text.append(culprit).append("\npossible states of the key:");
    possible.states().forEach(state -> text.append(' ').append(register.nameOf(state)));
    text.append("\noperations answered before it:");
    List<Operation> before =
        history.stream()
            .filter(operation -> operation.returnedNanos() <= culprit.returnedNanos())
            .sorted(Comparator.comparingLong(Operation::returnedNanos))
            .toList();
    int from = Math.max(0, before.size() - SHOWN_OPERATIONS);
    before.subList(from, before.size()).forEach(shown -> text.append("\n  ").append(shown));
    text.append("\noperations without an answer at that time:");
    for (Operation pending : open) {
      if (pending != null) {
        text.append("\n  ").append(pending);
      }
    }
    return text.toString();
  }
}

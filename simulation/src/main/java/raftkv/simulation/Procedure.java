package raftkv.simulation;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import raftkv.simulation.node.SimNode;

/**
 * An operator's work on one node: steps that are polled, one after the other, until each is done.
 */
final class Procedure {
  private final String name;
  private final SimNode subject;
  private final ArrayDeque<BooleanSupplier> steps = new ArrayDeque<>();
  private int done;

  Procedure(String name, SimNode subject) {
    this.name = name;
    this.subject = subject;
  }

  SimNode subject() {
    return subject;
  }

  /** Adds a step that is done at once. */
  Procedure then(Runnable action) {
    return until(() -> {
      action.run();
      return true;
    });
  }

  /** Adds a step that is polled until it returns true. */
  Procedure until(BooleanSupplier step) {
    steps.add(step);
    return this;
  }

  /** Polls the current step, so that faults can strike between any two. Returns true at the end. */
  boolean advance() {
    if (steps.element().getAsBoolean()) {
      steps.remove();
      done++;
    }
    return steps.isEmpty();
  }

  @Override
  public String toString() {
    return name + " node " + subject.id() + " (step " + (done + 1) + ")";
  }
}

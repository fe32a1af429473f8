package raftkv.simulation.findings;

import org.jspecify.annotations.Nullable;

/**
 * Keeps the first violation. Violations are thrown as well, but production code may catch those
 * that are thrown inside a node.
 */
public final class Violations {
  private @Nullable Violation first;

  /** The first violation, or null. */
  public @Nullable Violation first() {
    return first;
  }

  /** Records and throws a violation. */
  public Violation violated(String checker, String what) {
    Violation violation = new Violation(checker, what);
    if (first == null) {
      first = violation;
    }
    throw violation;
  }
}

package raftkv.simulation.findings;

/** A checker found a broken invariant. */
public final class Violation extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final String checker;

  Violation(String checker, String what) {
    super(what);
    this.checker = checker;
  }

  /** Name of the checker. */
  public String checker() {
    return checker;
  }
}

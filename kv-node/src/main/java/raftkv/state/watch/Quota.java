package raftkv.state.watch;

/**
 * The work that watches may still do before the loop turns to something else. It is counted, not
 * timed, so that simulations are reproducible. A step is roughly the cost of comparing a key.
 */
public final class Quota {
  private static final int BYTES_PER_STEP = 64;
  private static final int STEPS_PER_OPERATION = 64;

  private long steps;

  /** A quota of that many steps. The piece of work that exhausts it is still completed. */
  public Quota(long steps) {
    this.steps = steps;
  }

  public boolean isSpent() {
    return steps <= 0;
  }

  /** Counts one message, or one update of the index of watches. */
  public void spendOperation() {
    spend(STEPS_PER_OPERATION);
  }

  /** Counts bytes that are encoded or copied. */
  public void spendBytes(long bytes) {
    spend(bytes / BYTES_PER_STEP);
  }

  /** Counts single steps. */
  public void spend(long count) {
    steps -= count;
  }
}

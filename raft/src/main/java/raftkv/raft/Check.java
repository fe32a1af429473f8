package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * Assertions that stay on in production. A failed check is a bug, unless it names another cause.
 * The process ends with exit code 14, because going on could lose what was promised.
 */
public final class Check {
  /** Ends the text of a rule that also breaks if voters forget what they have acknowledged. */
  static final String UNLESS_ROLLED_BACK =
      ", unless members were started from older copies of their data or their disks ignore fsync;"
          + " in that case stop all nodes and keep their data directories, which may hold different writes";

  private Check() {}

  /**
   * Throws if the condition does not hold.
   *
   * @throws InvariantBroken with the message, which names the rule that was broken
   */
  public static void that(boolean holds, String rule) {
    if (!holds) {
      throw new InvariantBroken(rule);
    }
  }

  /**
   * Throws if the condition does not hold. The message contains the two numbers that disagree.
   *
   * @throws InvariantBroken with the rule and both numbers
   */
  public static void that(boolean holds, String rule, long left, long right) {
    if (!holds) {
      throw new InvariantBroken(rule + " (" + left + ", " + right + ")");
    }
  }

  /**
   * Returns the value, which must not be null.
   *
   * @throws InvariantBroken with the rule if it is null
   */
  public static <T> T present(@Nullable T value, String rule) {
    if (value == null) {
      throw new InvariantBroken(rule);
    }
    return value;
  }

  /**
   * A broken invariant of this program. Caught only at the top of a thread, and where an answer to
   * a client is made.
   */
  public static final class InvariantBroken extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    InvariantBroken(String rule) {
      super("broken invariant: " + rule);
    }
  }
}

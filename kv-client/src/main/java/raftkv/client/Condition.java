package raftkv.client;

/** The condition of a {@link KvClient#compareAndSet(String, Condition, KvValue)}. */
public sealed interface Condition {
  /**
   * The key has this value. A text value never equals a binary one; see {@link KvValue}.
   *
   * <p>Use {@link ModIndexIs} to detect a value that changed and then changed back (the ABA
   * problem).
   */
  record ValueIs(KvValue value) implements Condition {}

  /**
   * The key was last modified at this log index.
   *
   * @param modIndex from {@link KvEntry#modIndex}
   */
  record ModIndexIs(long modIndex) implements Condition {}

  /** The key does not exist. */
  record Absent() implements Condition {}
}

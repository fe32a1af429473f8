package raftkv.node.contract;

/**
 * A read of this node's state machine.
 *
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 * @param isOptional whether the read only delays a response that is known already. It is refused
 *     when the node sends its clients away, so that they still get that response
 * @param needsHistory whether even a stale read must wait while the state has level 1
 */
public record ReadRequest(
    Consistency consistency, long deadlineNanos, boolean isOptional, boolean needsHistory) {
  public ReadRequest(Consistency consistency, long deadlineNanos) {
    this(consistency, deadlineNanos, false, false);
  }

  public ReadRequest asOptional() {
    return new ReadRequest(consistency, deadlineNanos, true, needsHistory);
  }

  public ReadRequest withHistory() {
    return new ReadRequest(consistency, deadlineNanos, isOptional, true);
  }

  /** How new the state must be. */
  public sealed interface Consistency {}

  /** The state contains every write that was acknowledged before the read arrived. */
  public record Linearizable() implements Consistency {}

  /**
   * The state of this node, which may be old.
   *
   * @param minIndex the read waits until this index is applied; 0 for no wait
   * @param maxStalenessNanos the read is refused if the state may be older than this; 0 for no
   *     limit
   */
  public record Stale(long minIndex, long maxStalenessNanos) implements Consistency {}
}

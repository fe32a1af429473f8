package raftkv.node.contract;

/**
 * A read of this node's state machine.
 *
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 */
public record ReadRequest(Consistency consistency, long deadlineNanos) {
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

package raftkv.node.contract;

/**
 * Asks for the time that a lease has left.
 *
 * @param renew whether the lease starts its time again: a keep-alive of its holder
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 */
public record LeaseRequest(long lease, boolean renew, long deadlineNanos) {

  /**
   * The time of a lease.
   *
   * @param ttlMillis the time that a keep-alive gives
   * @param leftMillis the time until it ends without one. Never more than it really has
   */
  public record LeaseTime(long ttlMillis, long leftMillis) {}
}

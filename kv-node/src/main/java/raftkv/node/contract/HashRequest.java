package raftkv.node.contract;

/**
 * Requests the hash of this node's replicated state.
 *
 * @param index the index after which the hash is wanted; 0 for the last applied one
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 */
public record HashRequest(long index, long deadlineNanos) {}

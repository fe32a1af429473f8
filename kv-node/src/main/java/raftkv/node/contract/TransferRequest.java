package raftkv.node.contract;

import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * Asks this node to transfer its leadership.
 *
 * @param target the new leader; null for the most suitable member
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 */
public record TransferRequest(@Nullable NodeId target, long deadlineNanos) {}

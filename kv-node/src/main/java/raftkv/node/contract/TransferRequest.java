package raftkv.node.contract;

import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * Asks the leader to transfer its leadership.
 *
 * @param target the new leader; null for the most suitable member
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 * @param mayBeForwarded whether a follower passes it on, instead of refusing it
 */
public record TransferRequest(@Nullable NodeId target, long deadlineNanos, boolean mayBeForwarded) {
  /** A request that only the leader accepts. */
  public TransferRequest(@Nullable NodeId target, long deadlineNanos) {
    this(target, deadlineNanos, false);
  }
}

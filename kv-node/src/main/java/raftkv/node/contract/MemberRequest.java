package raftkv.node.contract;

import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * A request to change the membership. It succeeds without a change if the membership already
 * satisfies it. Addresses are {@code host:port}, validated by the caller.
 *
 * @param expectedIndex the configuration index that the caller saw last (safety rule 13.12), or
 *     {@link #UNCONDITIONAL}
 * @param deadlineNanos the latest time of the response ({@link RequestDeadline}), by the loop's
 *     clock
 */
public record MemberRequest(Change change, long expectedIndex, long deadlineNanos) {

  /** The expected index of a request that applies to any configuration. */
  public static final long UNCONDITIONAL = -1;

  /** What to change. */
  public sealed interface Change {}

  /**
   * Adds a learner, which becomes a voter once it has caught up, unless it is a replica.
   *
   * @param node null to have the leader assign an id (safety rule 13.23)
   * @param probe whether the node must already be running at the address (safety rule 13.6)
   */
  public record Add(@Nullable NodeId node, String address, boolean replica, boolean probe)
      implements Change {}

  /** Removes a member. The leader first transfers leadership if it is that member. */
  public record Remove(NodeId node) implements Change {}

  /**
   * Gives a member's id to the node that runs at another address. Refused while the member still
   * responds at its old address (safety rule 13.8).
   */
  public record Replace(NodeId node, String address) implements Change {}

  /** Changes a member's address without any probe, even while the member runs. */
  public record Update(NodeId node, String address) implements Change {}

  /**
   * Turns a replica into a voter.
   *
   * @param awaitsAdmission whether the response waits until the member is a voter
   */
  public record Promote(NodeId node, boolean awaitsAdmission) implements Change {}
}

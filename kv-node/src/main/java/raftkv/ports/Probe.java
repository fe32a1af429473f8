package raftkv.ports;

import org.jspecify.annotations.Nullable;
import raftkv.raft.ClusterId;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/** What {@link Transport#probe} found at an address (safety rules 13.6 and 13.8). */
public sealed interface Probe {
  /**
   * A node answered.
   *
   * @param clusterId null if it belongs to no cluster yet
   * @param incarnation {@link Incarnation#NONE} on a blank disk
   * @param heapBytes its maximum heap
   * @param newestLevel the newest level of the replicated state that its version supports
   */
  record Answered(
      NodeId node,
      @Nullable ClusterId clusterId,
      Incarnation incarnation,
      long heapBytes,
      int newestLevel)
      implements Probe {}

  /**
   * No node answered.
   *
   * @param reason a few words for the operator, such as "refused" or "unknown host"
   */
  record Unanswered(String reason) implements Probe {}
}

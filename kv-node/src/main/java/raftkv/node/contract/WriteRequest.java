package raftkv.node.contract;

import raftkv.raft.Bytes;

/**
 * A request to write.
 *
 * @param command the encoded command
 * @param identified whether the command has (client_id, seq_num), so that sending it twice is safe
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 */
public record WriteRequest(Bytes command, boolean identified, Routing routing, long deadlineNanos) {
  /** Whether a node that does not lead may forward the write. */
  public enum Routing {
    /** Forwarded to the leader, which does not forward it again. */
    ANY,
    /** Refused; the refusal names the leader. */
    LEADER_ONLY
  }
}

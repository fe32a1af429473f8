package raftkv.node.contract;

import java.util.function.BooleanSupplier;
import raftkv.raft.Bytes;

/**
 * A request to write.
 *
 * @param command the encoded command
 * @param identified whether the command has (client_id, seq_num), so that sending it twice is safe
 * @param deadlineNanos the latest time of the answer ({@link RequestDeadline}), by the loop's clock
 * @param abandoned whether the caller has gone, so that the write must no longer be proposed. Asked
 *     on the loop
 */
public record WriteRequest(
    Bytes command,
    boolean identified,
    Routing routing,
    long deadlineNanos,
    BooleanSupplier abandoned) {
  /** A write whose caller stays until it has the answer. */
  public WriteRequest(Bytes command, boolean identified, Routing routing, long deadlineNanos) {
    this(command, identified, routing, deadlineNanos, () -> false);
  }

  /** Whether a node that does not lead may forward the write. */
  public enum Routing {
    /** Forwarded to the leader, which does not forward it again. */
    ANY,
    /** Refused; the refusal names the leader. */
    LEADER_ONLY
  }
}

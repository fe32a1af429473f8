package raftkv.node.members;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.MemberRequest;
import raftkv.raft.Bytes;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/** Messages between nodes, for tests outside this package that play a peer. */
public final class EncodedRequests {
  private static final long TIMEOUT_NANOS = 1_000_000_000L;

  private EncodedRequests() {}

  public static Bytes join(NodeId node, String address) {
    return encode(
        new Operation.Join(node, address, false, false, new Incarnation(1, 1), Long.MAX_VALUE));
  }

  public static Bytes remove(NodeId node) {
    return encode(
        new Operation.Change(new MemberRequest.Remove(node), MemberRequest.UNCONDITIONAL));
  }

  /** The refusal in a response to a request to join; null if it was accepted. */
  public static @Nullable Refusal refusalOfJoin(Bytes response) {
    return Objects.requireNonNull(MemberCodec.decodeJoinResponse(response)).refusal();
  }

  private static Bytes encode(Operation operation) {
    return MemberCodec.encode(new MemberCodec.Request(operation, TIMEOUT_NANOS));
  }
}

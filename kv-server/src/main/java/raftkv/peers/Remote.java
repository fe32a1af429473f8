package raftkv.peers;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.proto.raft.v1.Hello;
import raftkv.raft.Incarnation;
import raftkv.raft.NodeId;

/**
 * The process at the other end of a stream. Two processes may claim the same id, such as a replaced
 * machine that returns and its successor.
 *
 * @param run identifies the process
 * @param address where it was dialled, or where it says it listens; null if it does not say
 */
record Remote(NodeId node, long run, Incarnation incarnation, @Nullable NodeAddress address) {
  /**
   * The sender of a Hello.
   *
   * @throws BadPeerMessage if a field is malformed
   */
  static Remote of(Hello hello) {
    return new Remote(
        MessageReader.node(hello.getSender(), "sender"),
        hello.getRun(),
        WireBytes.incarnation(hello.getIncarnation()),
        hello.getAddress().isEmpty() ? null : parse(hello.getAddress()));
  }

  private static NodeAddress parse(String address) {
    try {
      return NodeAddress.parse(address);
    } catch (IllegalArgumentException malformed) {
      throw new BadPeerMessage("address: " + malformed.getMessage());
    }
  }

  Remote at(NodeAddress dialled) {
    return new Remote(node, run, incarnation, dialled);
  }

  /** Applies the incarnation in a Ping or Pong, which older versions leave empty. */
  Remote withIncarnation(ByteString reported) {
    return reported.isEmpty()
        ? this
        : new Remote(node, run, WireBytes.incarnation(reported), address);
  }
}

package raftkv.peers;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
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
 * @param addresses the one at which it was dialled, or those at which it says it may be found
 * @param advertised its {@code --advertise}; null if it has none, or does not say
 */
record Remote(
    NodeId node,
    long run,
    Incarnation incarnation,
    List<NodeAddress> addresses,
    @Nullable NodeAddress advertised) {
  /**
   * The sender of a Hello.
   *
   * @throws BadPeerMessage if a field is malformed
   */
  static Remote of(Hello hello) {
    NodeAddress main = parseIfPresent(hello.getAddress());
    Stream<NodeAddress> addresses =
        hello.getAddressesCount() == 0
            ? Stream.ofNullable(main)
            : hello.getAddressesList().stream().map(Remote::parse);
    return new Remote(
        MessageReader.node(hello.getSender(), "sender"),
        hello.getRun(),
        WireBytes.incarnation(hello.getIncarnation()),
        addresses.limit(AddressBook.MAX_HINTS).toList(),
        hello.getAddressIsAdvertised() ? main : null);
  }

  /** Parses an optional address in a Hello. */
  static @Nullable NodeAddress parseIfPresent(String address) {
    return address.isEmpty() ? null : parse(address);
  }

  private static NodeAddress parse(String address) {
    try {
      return NodeAddress.parse(address);
    } catch (IllegalArgumentException malformed) {
      throw new BadPeerMessage("address: " + malformed.getMessage());
    }
  }

  /** The first of its addresses, or null. */
  @Nullable NodeAddress address() {
    return addresses.isEmpty() ? null : addresses.get(0);
  }

  /** Whether the other one is a different process with the same data, so that one is a copy. */
  boolean sharesDataWith(Remote other) {
    return run != other.run
        && incarnation.equals(other.incarnation)
        && !incarnation.equals(Incarnation.NONE);
  }

  Remote at(NodeAddress dialled) {
    return new Remote(node, run, incarnation, List.of(dialled), advertised);
  }

  /** Applies the incarnation in a Ping or Pong, which older versions leave empty. */
  Remote withIncarnation(ByteString reported) {
    return reported.isEmpty()
        ? this
        : new Remote(node, run, WireBytes.incarnation(reported), addresses, advertised);
  }
}

package raftkv.peers;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.addressbook.AddressBook;
import raftkv.addressbook.KnownMembers;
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
 * @param clientPort its {@code --client-port}, or 0
 */
record Remote(
    NodeId node,
    long run,
    Incarnation incarnation,
    List<NodeAddress> addresses,
    @Nullable NodeAddress advertised,
    int clientPort) {
  /** How strong a process's claim to its id is, weakest first. */
  private enum Claim {
    OTHER,
    AT_RECORDED_ADDRESS,
    NAMED_INCARNATION
  }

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
        hello.getAddressIsAdvertised() ? main : null,
        port(hello.getClientPort()));
  }

  private static int port(int number) {
    if (number < 0 || number > NodeAddress.MAX_PORT) {
      throw new BadPeerMessage("client_port is out of range");
    }
    return number;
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

  /**
   * Whether this dialled process counts as being at its recorded address (safety rule 13.15). The
   * membership may hold an {@code --advertise} that only clients can reach. A node that awaits its
   * admission then qualifies by advertising it.
   */
  boolean isAtRecordedAddress(KnownMembers<NodeAddress> members) {
    NodeAddress recorded = members.recordedAddress(node);
    return recorded != null
        && (recorded.equals(address())
            || (recorded.equals(advertised) && !members.isNamed(node, incarnation)));
  }

  /**
   * Whether this process has a stronger claim to its id than another one (safety rules 13.8,
   * 13.15). Without this, both would keep superseding each other's stream.
   */
  boolean outranks(Remote other, KnownMembers<NodeAddress> members) {
    return run != other.run && claim(members).compareTo(other.claim(members)) > 0;
  }

  private Claim claim(KnownMembers<NodeAddress> members) {
    if (members.isNamed(node, incarnation)) {
      return Claim.NAMED_INCARNATION;
    }
    NodeAddress recorded = members.recordedAddress(node);
    return recorded != null && addresses.contains(recorded)
        ? Claim.AT_RECORDED_ADDRESS
        : Claim.OTHER;
  }

  Remote at(NodeAddress dialled) {
    return new Remote(node, run, incarnation, List.of(dialled), advertised, clientPort);
  }

  /** Applies the incarnation in a Ping or Pong, which is empty while the sender has none. */
  Remote withIncarnation(ByteString reported) {
    return reported.isEmpty()
        ? this
        : new Remote(node, run, WireBytes.incarnation(reported), addresses, advertised, clientPort);
  }
}

package raftkv.server;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;

/**
 * Interprets the options that say how a node becomes a member, and at which address (safety rules
 * 13.6, 13.15 and 13.24).
 */
final class MemberOptions {
  private final Options options;
  private final int port;
  private final String listen;
  private final List<NodeAddress> contacts;
  private final List<NodeAddress> required;
  private final PeerList peers;
  private final @Nullable NodeAddress advertised;

  MemberOptions(Options options, int id, int port) {
    this.options = options;
    this.port = port;
    this.listen = Addresses.parseHost(options.listen);
    this.required = contacts("--join-required", options.joinRequired).toList();
    this.contacts =
        Stream.concat(contacts("--join", options.join), required.stream()).distinct().toList();
    this.peers = PeerList.parse(id, port, options.peers, !contacts.isEmpty());
    this.advertised = options.advertise == null ? null : parseAdvertise(options.advertise);
  }

  private static Stream<NodeAddress> contacts(String option, List<String> values) {
    return NodeAddress.items(values).stream().map(item -> contact(option, item));
  }

  private static NodeAddress contact(String option, String item) {
    // The items of --peers are accepted too. Any node that responds will do, so no id is needed.
    String address = item.replaceFirst("^[0-9]+ *=", "");
    return !address.isEmpty() && Addresses.isBarePort(address)
        ? new NodeAddress(Addresses.LOOPBACK, Addresses.parsePort(address))
        : Addresses.parse(option, address);
  }

  PeerList peers() {
    return peers;
  }

  String listen() {
    return listen;
  }

  /** The address for clients, until the membership records one. */
  NodeAddress advertise() {
    if (advertised != null) {
      return advertised;
    }
    return contacts.isEmpty() ? listedOrListening(() -> Addresses.LOOPBACK) : defaultPeerAddress();
  }

  ServerConfig.Joining joining() {
    boolean replace = OptionValues.isYes("--replace", options.replace);
    boolean replica = OptionValues.isYes("--replica", options.replica);
    if (contacts.isEmpty() && (replace || replica)) {
      throw new UsageException(
          (replace ? "--replace" : "--replica") + " needs --join with the address of a member");
    }
    boolean isFounder = contacts.isEmpty() || (peers.listedSelf() != null && !replace && !replica);
    ServerConfig.Joining joining =
        new ServerConfig.Joining(
            contacts, required, defaultPeerAddress(), advertised, isFounder, replace, replica);
    NodeAddress own = joining.address();
    if (!isFounder && contacts.equals(List.of(own))) {
      throw new UsageException(
          "--join " + own + " is this node: use the address of an existing member");
    }
    return joining;
  }

  /** Next to founders on the loopback interface, the machine's name would not help anybody. */
  private NodeAddress defaultPeerAddress() {
    if (advertised != null && !contacts.isEmpty() && peers.listedSelf() == null) {
      // A joiner's --advertise is meant for the members, so there is no need to guess.
      return advertised;
    }
    boolean isLocal =
        !peers.peers().isEmpty()
            && peers.peers().values().stream().allMatch(NodeAddress::isLoopback);
    return listedOrListening(() -> isLocal ? Addresses.LOOPBACK : Addresses.hostName());
  }

  private NodeAddress listedOrListening(Supplier<String> insteadOfWildcard) {
    NodeAddress listed = peers.listedSelf();
    if (listed != null) {
      return listed;
    }
    return new NodeAddress(NodeAddress.isWildcard(listen) ? insteadOfWildcard.get() : listen, port);
  }

  private NodeAddress parseAdvertise(String text) {
    NodeAddress given = Addresses.parse("--advertise", text, port);
    if (!contacts.isEmpty() && NodeAddress.isWildcard(given.host())) {
      throw new UsageException(
          "--advertise "
              + given
              + " is not reachable by others: use this machine's name or address");
    }
    return given;
  }
}

package raftkv.server;

import java.util.List;
import java.util.function.Supplier;
import raftkv.address.NodeAddress;

/**
 * Interprets the options that say how a node becomes a member, and at which address (safety rules
 * 13.6, 13.15 and 13.24).
 */
final class MemberOptions {
  private final Options options;
  private final int port;
  private final String listen;
  private final List<NodeAddress> contacts;
  private final PeerList peers;

  MemberOptions(Options options, int id, int port) {
    this.options = options;
    this.port = port;
    this.listen = Addresses.parseHost(options.listen);
    this.contacts =
        NodeAddress.items(options.join).stream().map(MemberOptions::contact).distinct().toList();
    this.peers = PeerList.parse(id, port, options.peers, !contacts.isEmpty());
  }

  private static NodeAddress contact(String item) {
    // The items of --peers are accepted too. Any node that responds will do, so no id is needed.
    String address = item.replaceFirst("^[0-9]+ *=", "");
    return !address.isEmpty() && Addresses.isBarePort(address)
        ? new NodeAddress(Addresses.LOOPBACK, Addresses.parsePort(address))
        : Addresses.parse("--join", address);
  }

  PeerList peers() {
    return peers;
  }

  String listen() {
    return listen;
  }

  /** The address for clients, until the membership records one. */
  NodeAddress advertise() {
    return contacts.isEmpty() ? ownAddress(() -> Addresses.LOOPBACK) : peerAddress();
  }

  ServerConfig.Joining joining() {
    boolean replace = OptionParser.isYes("--replace", options.replace);
    boolean replica = OptionParser.isYes("--replica", options.replica);
    if (contacts.isEmpty() && (replace || replica)) {
      throw new UsageError(
          (replace ? "--replace" : "--replica") + " needs --join with the address of a member");
    }
    boolean isFounder = contacts.isEmpty() || (peers.listedSelf() != null && !replace && !replica);
    NodeAddress own = peerAddress();
    if (!isFounder && contacts.equals(List.of(own))) {
      throw new UsageError(
          "--join " + own + " is this node: use the address of an existing member");
    }
    return new ServerConfig.Joining(contacts, own, isFounder, replace, replica);
  }

  /** Next to founders on the loopback interface, the machine's name would not help anybody. */
  private NodeAddress peerAddress() {
    boolean isLocal =
        !peers.peers().isEmpty()
            && peers.peers().values().stream().allMatch(NodeAddress::isLoopback);
    return ownAddress(() -> isLocal ? Addresses.LOOPBACK : Addresses.hostName());
  }

  private NodeAddress ownAddress(Supplier<String> insteadOfWildcard) {
    if (options.advertise != null) {
      NodeAddress given = Addresses.parse("--advertise", options.advertise, port);
      if (!contacts.isEmpty() && NodeAddress.isWildcard(given.host())) {
        throw new UsageError(
            "--advertise "
                + given
                + " is not reachable by others: use this machine's name or address");
      }
      return given;
    }
    NodeAddress listed = peers.listedSelf();
    if (listed != null) {
      return listed;
    }
    return new NodeAddress(NodeAddress.isWildcard(listen) ? insteadOfWildcard.get() : listen, port);
  }
}

package raftkv.peers;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import raftkv.address.NodeAddress;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * Where each node may be found. Addresses are only hints; the Hello proves who answered (safety
 * rule 13.11). Holds at most three addresses per id. Owned by the loop.
 */
final class AddressBook {
  private final KnownMembers members;
  private final Map<NodeId, NodeAddress> fromOptions;

  /** From each node's last Hello; for a node that has sent none, from a probe or its removal. */
  private final Map<NodeId, NodeAddress> learned = new TreeMap<>();

  AddressBook(KnownMembers members, Map<NodeId, NodeAddress> fromOptions) {
    this.members = members;
    this.fromOptions = fromOptions;
  }

  /** The addresses to try, in order. */
  List<NodeAddress> candidates(NodeId node) {
    return Stream.of(members.recordedAddress(node), learned.get(node), fromOptions.get(node))
        .filter(Objects::nonNull)
        .distinct()
        .toList();
  }

  /**
   * Notes the address in an accepted Hello. Until either side has a CONFIG entry, {@code --peers}
   * alone says where a founder is: it may name a private network, and the Hello a public one.
   */
  void heard(Remote sender, long theirConfigurationIndex) {
    boolean hasChanged = theirConfigurationIndex > 0 || members.configurationIndex() > 0;
    NodeAddress address = sender.address();
    if (address != null && (hasChanged || !fromOptions.containsKey(sender.node()))) {
      learned.put(sender.node(), address);
    }
  }

  /** Notes where a node has answered a probe, unless an address is known for it. */
  void probed(NodeId node, NodeAddress address) {
    if (candidates(node).isEmpty()) {
      learned.put(node, address);
    }
  }

  /** Keeps the addresses of members that the next membership drops: they must still be told. */
  void keepDeparting(Membership next) {
    for (NodeId node : members.ids()) {
      NodeAddress recorded = members.recordedAddress(node);
      if (recorded != null && !next.isMember(node)) {
        learned.put(node, recorded);
      }
    }
  }
}

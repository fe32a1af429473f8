package raftkv.peers;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * Where each node may be found, this one included. Addresses are only hints; the Hello proves who
 * answered (safety rule 13.11). Owned by the loop.
 */
final class AddressBook {
  /** The most addresses that are taken from one Hello. */
  static final int MAX_HINTS = 4;

  private final KnownMembers members;
  private final PeerSettings settings;

  /** From each node's last Hello; for a node that has sent none, from a probe. */
  private final Map<NodeId, List<NodeAddress>> learned = new TreeMap<>();

  /**
   * The address that a node had at its removal, until its next Hello. It displaces no learned
   * address, because a joiner also replays old removals of ids that are in use again.
   */
  private final Map<NodeId, NodeAddress> departed = new TreeMap<>();

  /** The address at which each node has last reached this process. */
  private final Map<NodeId, NodeAddress> dialledBy = new TreeMap<>();

  AddressBook(KnownMembers members, PeerSettings settings) {
    this.members = members;
    this.settings = settings;
  }

  /** The addresses to try, in order. */
  List<NodeAddress> candidates(NodeId node) {
    return Stream.of(
            Stream.ofNullable(members.recordedAddress(node)),
            Stream.ofNullable(departed.get(node)),
            learned.getOrDefault(node, List.of()).stream(),
            Stream.ofNullable(settings.addresses().get(node)))
        .flatMap(addresses -> addresses)
        .distinct()
        .toList();
  }

  /**
   * Notes the addresses in an accepted Hello. Until either side has a CONFIG entry, {@code --peers}
   * alone says where a founder is: it may name a private network, and the Hello a public one.
   *
   * @param dialled where the sender has reached this node; null if it does not say
   */
  void heard(Remote sender, long theirConfigurationIndex, @Nullable NodeAddress dialled) {
    NodeId node = sender.node();
    boolean hasChanged = theirConfigurationIndex > 0 || members.configurationIndex() > 0;
    if (!sender.addresses().isEmpty() && (hasChanged || !settings.addresses().containsKey(node))) {
      learned.put(node, sender.addresses());
      departed.remove(node);
    }
    if (dialled != null) {
      dialledBy.put(node, dialled);
    }
  }

  /**
   * The addresses at which members have reached this node. The one in its options comes first, and
   * loopback addresses come last.
   */
  List<NodeAddress> ownReached() {
    return members.ids().stream()
        .flatMap(member -> Stream.ofNullable(dialledBy.get(member)))
        .distinct()
        .sorted(
            Comparator.comparing((NodeAddress address) -> !address.equals(settings.ownAddress()))
                .thenComparing(NodeAddress::isLoopback))
        .toList();
  }

  /**
   * The addresses of this node to offer to the peer at that address. {@code --advertise} comes
   * last, because it may be meant for clients only. A remote peer gets no other loopback address.
   */
  List<NodeAddress> ownHints(NodeAddress peer) {
    Stream<NodeAddress> likely =
        Stream.concat(
                ownReached().stream().limit(MAX_HINTS - 2),
                Stream.ofNullable(settings.addresses().get(settings.self())))
            .filter(address -> peer.isLoopback() || !address.isLoopback());
    return Stream.concat(likely, Stream.of(settings.ownAddress())).distinct().toList();
  }

  /** Notes where a node has answered a probe, unless an address is known for it. */
  void probed(NodeId node, NodeAddress address) {
    if (candidates(node).isEmpty()) {
      learned.put(node, List.of(address));
    }
  }

  /** Keeps the addresses of members that the next membership drops: they must still be told. */
  void keepDeparting(Membership next) {
    for (NodeId node : members.ids()) {
      NodeAddress recorded = members.recordedAddress(node);
      if (recorded != null && !next.isMember(node)) {
        departed.put(node, recorded);
      }
    }
  }
}

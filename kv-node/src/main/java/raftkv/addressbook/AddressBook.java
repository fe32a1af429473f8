package raftkv.addressbook;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * Where each node may be found, this one included. Addresses are only hints; the Hello proves who
 * answered (safety rule 13.11). Owned by the loop.
 *
 * @param <A> the type of an address, whose {@code toString} is its text
 */
public final class AddressBook<A> {
  /** The most addresses that are taken from one Hello. */
  public static final int MAX_HINTS = 4;

  /**
   * What the node's options say.
   *
   * @param addresses those in {@code --peers}, and this node's own apart from {@code --advertise}
   * @param ownAddress {@code --advertise}, or else this node's entry in {@code addresses}
   */
  public record Settings<A>(NodeId self, Map<NodeId, A> addresses, A ownAddress) {}

  private final KnownMembers<A> members;
  private final Settings<A> settings;
  private final Predicate<A> isLoopback;

  /** From each node's last Hello; for a node that has sent none, from a probe. */
  private final Map<NodeId, List<A>> learned = new TreeMap<>();

  /**
   * The address that a node had at its removal, until its next Hello. It displaces no learned
   * address, because a joiner also replays old removals of ids that are in use again.
   */
  private final Map<NodeId, A> departed = new TreeMap<>();

  /** The address at which each node has last reached this process. */
  private final Map<NodeId, A> dialledBy = new TreeMap<>();

  public AddressBook(KnownMembers<A> members, Settings<A> settings, Predicate<A> isLoopback) {
    this.members = members;
    this.settings = settings;
    this.isLoopback = isLoopback;
  }

  /** The addresses in the options, as a new cluster records them. */
  public SortedMap<NodeId, String> startupAddresses() {
    SortedMap<NodeId, String> texts = new TreeMap<>();
    settings.addresses().forEach((node, address) -> texts.put(node, String.valueOf(address)));
    texts.put(settings.self(), String.valueOf(settings.ownAddress()));
    return texts;
  }

  /** The addresses to try, in order. */
  public List<A> candidates(NodeId node) {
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
  public void heard(NodeId node, List<A> hints, long theirConfigurationIndex, @Nullable A dialled) {
    boolean hasChanged = theirConfigurationIndex > 0 || members.configurationIndex() > 0;
    if (!hints.isEmpty() && (hasChanged || !settings.addresses().containsKey(node))) {
      learned.put(node, hints);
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
  public List<A> ownReached() {
    return members.ids().stream()
        .flatMap(member -> Stream.ofNullable(dialledBy.get(member)))
        .distinct()
        .sorted(
            Comparator.comparing((A address) -> !address.equals(settings.ownAddress()))
                .thenComparing(isLoopback::test))
        .toList();
  }

  /**
   * The addresses of this node to offer to the peer at that address. {@code --advertise} comes
   * last, because it may be meant for clients only. A remote peer gets no other loopback address.
   */
  public List<A> ownHints(A peer) {
    Stream<A> likely =
        Stream.concat(
                ownReached().stream().limit(MAX_HINTS - 2),
                Stream.ofNullable(settings.addresses().get(settings.self())))
            .filter(address -> isLoopback.test(peer) || !isLoopback.test(address));
    return Stream.concat(likely, Stream.of(settings.ownAddress())).distinct().toList();
  }

  /** Notes where a node has answered a probe, unless an address is known for it. */
  public void probed(NodeId node, A address) {
    if (candidates(node).isEmpty()) {
      learned.put(node, List.of(address));
    }
  }

  /** Adopts a membership. The addresses of members that it drops stay: they must still be told. */
  public void membershipChanged(Membership next) {
    for (NodeId node : members.ids()) {
      A recorded = members.recordedAddress(node);
      if (recorded != null && !next.isMember(node)) {
        departed.put(node, recorded);
      }
    }
    members.changed(next);
  }
}

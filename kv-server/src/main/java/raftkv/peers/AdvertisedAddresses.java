package raftkv.peers;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.raft.NodeId;

/**
 * Each member's {@code --advertise} and {@code --client-port}, from the latest Hello on this node's
 * link to it (ADR 99). They outlast the link, so that a member that is down keeps its address for
 * clients. Changed on the loop, read by any thread.
 */
final class AdvertisedAddresses {
  private record Entry(
      @Nullable String advertised, int clientPort, @Nullable NodeAddress dialled) {}

  private final Map<NodeId, Entry> entries = new ConcurrentHashMap<>();

  AdvertisedAddresses(PeerSettings settings) {
    set(settings.self(), settings.advertised(), settings.clientPort(), null);
  }

  /** Null if the node has no {@code --advertise}, or this process has not reached it yet. */
  @Nullable String of(NodeId node) {
    Entry entry = entries.get(node);
    return entry == null ? null : entry.advertised();
  }

  /** 0 if the node has no {@code --client-port}, or this process has not reached it yet. */
  int clientPortOf(NodeId node) {
    Entry entry = entries.get(node);
    return entry == null ? 0 : entry.clientPort();
  }

  void reached(Remote peer) {
    set(peer.node(), peer.advertised(), peer.clientPort(), peer.address());
  }

  /** Forgets a node that is down, if the membership now has its id at another address. */
  void forgetIfReplaced(NodeId node, @Nullable NodeAddress recorded) {
    Entry entry = entries.get(node);
    if (entry != null && recorded != null && !recorded.equals(entry.dialled())) {
      entries.remove(node);
    }
  }

  private void set(
      NodeId node,
      @Nullable NodeAddress advertised,
      int clientPort,
      @Nullable NodeAddress dialled) {
    if (advertised == null && clientPort == 0) {
      entries.remove(node);
    } else {
      entries.put(
          node, new Entry(advertised == null ? null : advertised.toString(), clientPort, dialled));
    }
  }
}

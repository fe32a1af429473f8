package raftkv.simulation.net;

import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * What one process knows about the other nodes: to which it keeps links, at which addresses it
 * looks for them (safety rule 13.11), and which were removed.
 */
final class PeerDirectory {
  private final Launch launch;

  /** The addresses from each node's last Hello, or from a probe. */
  private final SortedMap<NodeId, String> heard = new TreeMap<>();

  /** The address that a node had at its removal, until its next Hello. */
  private final SortedMap<NodeId, String> departed = new TreeMap<>();

  private @Nullable Membership latest;
  private @Nullable Membership committed;

  PeerDirectory(Launch launch) {
    this.launch = launch;
  }

  void latest(Membership membership) {
    Membership before = latest == null ? membership : latest;
    latest = membership;
    for (NodeId node : before.allMembers()) {
      String recorded = before.address(node);
      if (recorded != null && !membership.isMember(node)) {
        departed.put(node, recorded); // a departing member has yet to be notified
      }
    }
  }

  void committed(Membership membership) {
    committed = membership;
  }

  void heard(NodeId node, String address) {
    heard.put(node, address);
    departed.remove(node);
  }

  /** A probe's result is kept only for a node without any known address. */
  void probed(NodeId node, String address) {
    boolean isRecorded = latest != null && latest.address(node) != null;
    if (!isFounder(node) && !isRecorded && !departed.containsKey(node)) {
      heard.putIfAbsent(node, address);
    }
  }

  boolean isFounder(NodeId node) {
    return launch.founders().contains(node);
  }

  /** Whether the node is a member, or a founder while there is no membership. */
  boolean isMember(NodeId node) {
    return latest == null ? isFounder(node) : latest.isMember(node);
  }

  /** Whether that address is among those that are tried for the node. */
  boolean finds(NodeId node, String address) {
    return (latest != null && address.equals(latest.address(node)))
        || address.equals(heard.get(node))
        || address.equals(departed.get(node))
        || (isFounder(node) && address.equals(Launch.firstAddress(node)));
  }

  /** The index at which the node was removed; 0 if it was not, or is listed again. */
  long removedAt(NodeId node) {
    return committed == null || isMember(node) ? 0 : committed.removedAt(node);
  }

  SortedMap<NodeId, String> startupAddresses(NodeId self) {
    SortedMap<NodeId, String> addresses = new TreeMap<>();
    launch.founders().forEach(founder -> addresses.put(founder, Launch.firstAddress(founder)));
    addresses.put(self, launch.address());
    return addresses;
  }
}

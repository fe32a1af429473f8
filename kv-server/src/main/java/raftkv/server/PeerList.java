package raftkv.server;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.command.UsageException;
import raftkv.raft.NodeId;

/**
 * The founders according to the options: this node's id and port, and {@code --peers}, which may
 * contain this node.
 *
 * @param self this node
 * @param peers the other founders and their addresses
 * @param listedSelf this node's address in the list, or null if it is not listed
 */
record PeerList(
    NodeId self, SortedMap<NodeId, NodeAddress> peers, @Nullable NodeAddress listedSelf) {

  /**
   * Parses the list: either ports only, whose numeric order gives the ids, or {@code id=host:port}
   * for each member.
   *
   * @param joins whether the node has {@code --join}; then it is a founder only if it is listed
   */
  static PeerList parse(int id, int port, List<String> list, boolean joins) {
    Addresses.checkPort(port);
    NodeId self = nodeId(Integer.toString(id));
    List<String> items = NodeAddress.items(list);
    boolean bare = items.stream().allMatch(Addresses::isBarePort);
    return bare ? byPorts(self, port, items, joins) : byIds(self, port, items);
  }

  private static PeerList byPorts(NodeId self, int port, List<String> items, boolean joins) {
    TreeSet<Integer> ports = new TreeSet<>();
    for (String item : items) {
      int peerPort = Addresses.parsePort(item);
      if (!ports.add(peerPort)) {
        throw new UsageException("--peers lists port " + peerPort + " twice");
      }
    }
    boolean listed = ports.contains(port);
    if (joins && !listed) {
      SortedMap<NodeId, NodeAddress> founders = numbered(ports);
      founders.remove(self);
      return new PeerList(self, founders, null);
    }
    ports.add(port);
    SortedMap<NodeId, NodeAddress> members = numbered(ports);
    if (members.size() == 1) {
      // The node of a cluster of one may have any id.
      return new PeerList(self, new TreeMap<>(), joins ? members.get(members.firstKey()) : null);
    }
    NodeAddress own = members.get(self);
    if (own == null || own.port() != port) {
      throw new UsageException(
          "--id "
              + self
              + " contradicts --port and --peers: bare ports get their ids in numeric order, so"
              + " port "
              + port
              + " is node "
              + ports.headSet(port, true).size()
              + " of "
              + ports);
    }
    members.remove(self);
    return new PeerList(self, members, listed ? own : null);
  }

  private static SortedMap<NodeId, NodeAddress> numbered(TreeSet<Integer> ports) {
    SortedMap<NodeId, NodeAddress> members = new TreeMap<>();
    for (int port : ports) {
      NodeId member = nodeId(Integer.toString(members.size() + 1));
      members.put(member, new NodeAddress(Addresses.LOOPBACK, port));
    }
    return members;
  }

  private static PeerList byIds(NodeId self, int port, List<String> items) {
    SortedMap<NodeId, NodeAddress> members = new TreeMap<>();
    TreeSet<String> addresses = new TreeSet<>();
    for (String item : items) {
      int equals = item.indexOf('=');
      if (equals <= 0) {
        throw new UsageException(
            "'"
                + item
                + "' in --peers has no id: if any peer has a host, all must be id=host:port");
      }
      NodeId member = nodeId(item.substring(0, equals).strip());
      NodeAddress address = Addresses.parse("--peers", item.substring(equals + 1).strip());
      if (members.put(member, address) != null) {
        throw new UsageException("--peers lists node " + member + " twice");
      }
      if (!addresses.add(address.toString())) {
        throw new UsageException("--peers lists " + address + " twice");
      }
    }
    NodeAddress own = members.remove(self);
    if (own != null && own.port() != port) {
      throw new UsageException(
          "--port " + port + " contradicts --peers, which says that node " + self + " is " + own);
    }
    return new PeerList(self, members, own);
  }

  private static NodeId nodeId(String text) {
    try {
      int id = Integer.parseInt(text);
      if (id >= 1 && id <= NodeId.MAX) {
        return new NodeId(id);
      }
    } catch (NumberFormatException notNumeric) {
      // The error below says what is expected.
    }
    throw new UsageException("'" + text + "' is not a node id: use 1 to " + NodeId.MAX);
  }
}

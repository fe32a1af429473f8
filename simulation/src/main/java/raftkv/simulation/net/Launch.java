package raftkv.simulation.net;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import raftkv.addressbook.AddressBook;
import raftkv.node.turn.JoinSettings;
import raftkv.raft.NodeId;

/**
 * The options with which a node's process is started.
 *
 * @param address where it listens, and what it advertises
 * @param founders {@code --peers}, each at its {@linkplain #firstAddress first address}; empty if
 *     the node may only join
 * @param join {@code --join}
 */
public record Launch(
    String address, List<NodeId> founders, List<String> join, boolean replace, boolean replica) {

  /** A node that forms a cluster with nodes 1 to {@code founders}. */
  public static Launch founder(NodeId node, int founders) {
    List<NodeId> peers = IntStream.rangeClosed(1, founders).mapToObj(NodeId::new).toList();
    return new Launch(firstAddress(node), peers, List.of(), false, false);
  }

  /** A node that never forms a cluster. It still needs {@link #joining}. */
  public static Launch joiner(String address, boolean replace, boolean replica) {
    return new Launch(address, List.of(), List.of(), replace, replica);
  }

  /** The address of the first machine that runs under that id. */
  public static String firstAddress(NodeId node) {
    return "node" + node + ":" + (9_000 + node.value());
  }

  /** A sole founder starts alone, so its {@code --join-required} names only itself. */
  public JoinSettings joinSettings() {
    List<String> required =
        founders.size() == 1 ? join.stream().filter(address::equals).toList() : List.of();
    return new JoinSettings(join, required, address, replace, replica);
  }

  /** What these options tell the address book of that node. */
  AddressBook.Settings<String> addresses(NodeId self) {
    Map<NodeId, String> known = new TreeMap<>();
    founders.forEach(founder -> known.put(founder, firstAddress(founder)));
    known.put(self, address);
    return new AddressBook.Settings<>(self, known, address);
  }

  /** The same options with another {@code --join}. */
  public Launch joining(List<String> addresses) {
    return new Launch(address, founders, addresses, replace, replica);
  }
}

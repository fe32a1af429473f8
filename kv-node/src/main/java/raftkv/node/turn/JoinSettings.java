package raftkv.node.turn;

import java.util.List;

/**
 * How a node with an empty log asks to become a member (safety rule 13.15).
 *
 * @param addresses where to find the cluster, as {@code host:port}; empty if the node never asks
 * @param required those of the addresses that must respond before a founder forms a cluster. If
 *     there are none, a sole founder requires all but its own
 * @param advertised where the other members reach this node
 * @param replace whether to take over the id of a member that no longer responds
 * @param replica whether to stay a learner
 */
public record JoinSettings(
    List<String> addresses,
    List<String> required,
    String advertised,
    boolean replace,
    boolean replica) {

  /** The settings of a node without {@code --join}. */
  public static final JoinSettings NONE = new JoinSettings(List.of(), "", false, false);

  public JoinSettings {
    addresses = addresses.stream().distinct().toList();
  }

  /** Settings without {@code --join-required}. */
  public JoinSettings(List<String> addresses, String advertised, boolean replace, boolean replica) {
    this(addresses, List.of(), advertised, replace, replica);
  }
}

package raftkv.node.contract;

import java.util.List;
import raftkv.raft.Configuration;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.Roster;

/**
 * What a node knows about the configuration as a whole (safety rule 13.22).
 *
 * @param index the configuration index; 0 before the first change
 * @param voters the number of voters, including wiped ones, since they contribute to quorum size
 * @param spareVoters how many more voters may fail without losing the quorum; {@link #UNKNOWN}
 *     except on the leader
 * @param changeBlocker on the leader: why no change can be made now; otherwise empty
 * @param removed the ids that were removed and not added again, in ascending order
 */
public record ConfigurationStatus(
    long index, int voters, int spareVoters, String changeBlocker, List<NodeId> removed) {

  /** The number of spare voters on a node that does not lead. */
  public static final int UNKNOWN = -1;

  /** Describes a configuration, with what only a leader knows. */
  public static ConfigurationStatus of(
      Configuration configuration, int spareVoters, String changeBlocker) {
    Membership latest = configuration.latest();
    Roster roster = latest == null ? null : latest.roster();
    return new ConfigurationStatus(
        configuration.index(),
        configuration.voters().size(),
        spareVoters,
        changeBlocker,
        roster == null ? List.of() : roster.removed().stream().map(Roster.Removal::node).toList());
  }
}

package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The members as one node's log has them: the only source of membership for the core's callers.
 * {@link Ready#configuration} publishes every change. Immutable.
 *
 * @param latest the membership by the whole log, committed or not, which governs every quorum
 *     (safety rule 13.2); null while the log is empty
 * @param committed the membership at the commit index, or null
 * @param voters the voters of {@code latest}, else the founders; in ascending order
 * @param members the voters and learners of {@code latest}, else the founders; in ascending order
 */
public record Configuration(
    @Nullable Membership latest,
    @Nullable Membership committed,
    List<NodeId> voters,
    List<NodeId> members) {

  /** The configuration of a node with these founders, whose log has these memberships. */
  public static Configuration of(
      List<NodeId> founders, @Nullable Membership latest, @Nullable Membership committed) {
    return latest == null
        ? new Configuration(null, null, founders, founders)
        : new Configuration(latest, committed, latest.voters(), latest.allMembers());
  }

  /** The index of the last CONFIG entry in the log, or 0. */
  public long index() {
    return latest == null ? 0 : latest.configurationIndex();
  }

  /** The smallest number of voters that is a majority. */
  public int majority() {
    return Quorum.majorityOf(voters.size());
  }

  /** The members other than that node, in ascending order. Builds a list. */
  public List<NodeId> peersOf(NodeId self) {
    List<NodeId> peers = new ArrayList<>(members);
    peers.remove(self);
    return List.copyOf(peers);
  }
}

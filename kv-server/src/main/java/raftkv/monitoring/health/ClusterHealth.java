package raftkv.monitoring.health;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The whole cluster, as one node, the observer, saw it at one moment.
 *
 * @param summary one line in lower case, such as "3 of 3 voters available, tolerates 1 more
 *     failure"
 * @param problems most urgent first, warnings last
 * @param spareVoters how many more voters may fail before writes stop; null if the state is unknown
 * @param commitIndex the leader's commit index; null if no leader responded
 * @param members in ascending order; empty while the observer is starting or not a member
 * @param lastBackupMillis when a member last finished sending a backup, in Unix time; 0 if no
 *     running member knows of one
 */
public record ClusterHealth(
    HealthState state,
    String summary,
    List<Problem> problems,
    @Nullable Integer spareVoters,
    @Nullable Long commitIndex,
    List<MemberHealth> members,
    long lastBackupMillis) {

  /** The health until the node runs. */
  public static final ClusterHealth STARTING = unknown("this node is starting");

  static ClusterHealth unknown(String reason) {
    return new ClusterHealth(HealthState.UNKNOWN, reason, List.of(), null, null, List.of(), 0);
  }
}

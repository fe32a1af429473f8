package raftkv.monitoring.health;

import java.time.Duration;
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
 * @param wallMillis when this was observed, in Unix time
 */
public record ClusterHealth(
    HealthState state,
    String summary,
    List<Problem> problems,
    @Nullable Integer spareVoters,
    @Nullable Long commitIndex,
    List<MemberHealth> members,
    BackupStatus backups,
    long wallMillis) {

  /** The health until the node runs. */
  public static final ClusterHealth STARTING = unknown("this node is starting");

  static ClusterHealth unknown(String reason) {
    return new ClusterHealth(
        HealthState.UNKNOWN, reason, List.of(), null, null, List.of(), BackupStatus.NONE, 0);
  }

  /** The age of the last backup; null if none is known. */
  public @Nullable Duration backupAge() {
    return backups.backupAge(wallMillis);
  }

  /** How far the archive is behind; null without an archiver. */
  public @Nullable Duration archiveLag() {
    return backups.archiveLag(wallMillis, commitIndex);
  }

  /** How far the archive's off-site copy is behind; null without one. */
  public @Nullable Duration copyLag() {
    return backups.copyLag(wallMillis, commitIndex);
  }
}

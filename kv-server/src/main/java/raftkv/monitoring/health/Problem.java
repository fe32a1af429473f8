package raftkv.monitoring.health;

import java.util.Locale;
import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;

/**
 * One reason for the cluster's state, or a warning.
 *
 * @param member the affected member; null if the problem affects the whole cluster
 * @param description one line in lower case, such as "node 2 is down: connection refused". It may
 *     name hosts
 */
public record Problem(Kind kind, @Nullable NodeId member, String description) {

  /** The kinds of problems, most urgent first. Each has a runbook in docs/troubleshooting.md. */
  public enum Kind {
    NO_QUORUM(HealthState.UNAVAILABLE),
    MEMBER_DOWN(HealthState.DEGRADED),
    LOOP_STALLED(HealthState.DEGRADED),
    DISK_FULL(HealthState.DEGRADED),
    STORE_FULL(HealthState.DEGRADED),
    /** Any other condition that a node reports about itself. */
    MEMBER_UNHEALTHY(HealthState.DEGRADED),
    MEMBER_LAGGING(HealthState.DEGRADED),
    /** A learner, or a voter that lost its data. */
    MEMBER_NOT_VOTING(HealthState.DEGRADED),
    /** The data has grown into the heap of watches that were admitted earlier. */
    WATCHES_EXCEED_HEAP(HealthState.HEALTHY),
    /** The member works, but not at the address that the membership records. */
    MEMBER_MOVED(HealthState.HEALTHY),
    /** The only founder of a cluster that has grown has no other member to ask. */
    FOUNDER_CANNOT_REJOIN(HealthState.HEALTHY),
    CERTIFICATE_EXPIRING(HealthState.HEALTHY),
    /** A program sends no {@code session_start}, and will have its new ids refused. */
    CLIENT_IDS_RUNNING_OUT(HealthState.HEALTHY),
    /** The archiver does not report, or does not keep up. */
    ARCHIVE_BEHIND(HealthState.HEALTHY),
    /** The archive has a recent gap or a damaged file, or records no times. */
    ARCHIVE_INCOMPLETE(HealthState.HEALTHY),
    /** The archive is current, but its off-site copy is not. */
    COPY_BEHIND(HealthState.HEALTHY),
    BACKUP_OVERDUE(HealthState.HEALTHY),
    AUTH_WITHOUT_TLS(HealthState.HEALTHY);

    private final HealthState state;

    Kind(HealthState state) {
      this.state = state;
    }

    /** The best state that a cluster with this problem can be in. */
    HealthState state() {
      return state;
    }

    /** Whether the cluster is healthy despite it. */
    public boolean isWarning() {
      return state == HealthState.HEALTHY;
    }

    /** The name in the API and in metrics, such as "member_down". */
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** The runbook's place in the manual, such as "troubleshooting.md#member-down". */
    public String runbook() {
      return "troubleshooting.md#" + word().replace('_', '-');
    }
  }
}

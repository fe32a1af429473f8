package raftkv.monitoring;

import java.time.Duration;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.monitoring.health.HealthState;
import raftkv.monitoring.health.Problem;

/** The cluster's health as metrics. They carry no descriptions, which may name hosts. */
final class HealthMetrics {
  private HealthMetrics() {}

  static void addTo(PrometheusText text, ClusterHealth health) {
    text.gauge(
        "raftkv_cluster_health",
        "1 for the cluster's state as this node sees it, and 0 for the others: healthy, degraded, unavailable or unknown.");
    for (HealthState state : HealthState.values()) {
      text.value(state == health.state(), "state", state.word());
    }
    text.gauge(
        "raftkv_cluster_problem",
        "1 for each current problem or warning, such as member_down. Problems of the whole cluster have no member.");
    for (Problem problem : health.problems()) {
      if (problem.member() == null) {
        text.value(1, "problem", problem.kind().word());
      } else {
        text.value(1, "problem", problem.kind().word(), "member", problem.member().toString());
      }
    }
    if (health.spareVoters() != null) {
      text.gauge(
              "raftkv_cluster_spare_voters",
              "Further voter failures that the cluster tolerates. Absent while its state is unknown.")
          .value(health.spareVoters().longValue());
    }
    addBackups(text, health);
  }

  private static void addBackups(PrometheusText text, ClusterHealth health) {
    BackupStatus backups = health.backups();
    if (backups.lastBackupMillis() > 0) {
      text.gauge(
              "raftkv_last_backup_timestamp_seconds",
              "Time of the last single backup, in Unix time. Absent until there is one.")
          .value(backups.lastBackupMillis() / 1_000);
    }
    Duration lag = health.archiveLag();
    if (lag != null) {
      text.gauge(
              "raftkv_archive_lag_seconds",
              "The writes of this many seconds may be missing from the archive; 0 if it has all. Sampled, so up to 3 s too high. Absent without an archiver.")
          .value(lag.toSeconds());
      text.gauge(
              "raftkv_archive_index",
              "The last index that is durable in the archive. Absent without an archiver.")
          .value(backups.archive().index());
      text.gauge(
              "raftkv_archive_report_timestamp_seconds",
              "Time of the archiver's last report, in Unix time. It reports every second, even if the cluster is idle. Absent without an archiver.")
          .value(backups.archive().reportedMillis() / 1_000);
    }
    Duration copyLag = health.copyLag();
    if (copyLag != null) {
      text.gauge(
              "raftkv_copy_lag_seconds",
              "The writes of this many seconds may be missing from the archive's off-site copy; 0 if it has all. Absent without --copy-to.")
          .value(copyLag.toSeconds());
    }
  }
}

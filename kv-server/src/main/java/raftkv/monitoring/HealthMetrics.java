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
    text.gauge("raftkv_cluster_health", "1 for the cluster's state as this node sees it, else 0.");
    for (HealthState state : HealthState.values()) {
      text.value(state == health.state(), "state", state.word());
    }
    text.gauge("raftkv_cluster_problem", "1 for each current problem or warning.");
    for (Problem problem : health.problems()) {
      if (problem.member() == null) {
        text.value(1, "problem", problem.kind().word());
      } else {
        text.value(1, "problem", problem.kind().word(), "member", problem.member().toString());
      }
    }
    if (health.spareVoters() != null) {
      text.gauge(
              "raftkv_cluster_spare_voters", "Further voter failures that the cluster tolerates.")
          .value(health.spareVoters().longValue());
    }
    addBackups(text, health);
  }

  private static void addBackups(PrometheusText text, ClusterHealth health) {
    BackupStatus backups = health.backups();
    if (backups.lastBackupMillis() > 0) {
      text.gauge("raftkv_last_backup_timestamp_seconds", "Time of the last backup, in Unix time.")
          .value(backups.lastBackupMillis() / 1_000);
    }
    Duration lag = health.archiveLag();
    if (lag != null) {
      text.gauge("raftkv_archive_lag_seconds", "How far the archive is behind the cluster.")
          .value(lag.toSeconds());
      text.gauge("raftkv_archive_index", "The last index that is durable in the archive.")
          .value(backups.archive().index());
      text.gauge(
              "raftkv_archive_report_timestamp_seconds",
              "Time of the archiver's last report, in Unix time.")
          .value(backups.archive().reportedMillis() / 1_000);
    }
  }
}

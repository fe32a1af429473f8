package raftkv.cli.common.cluster;

import java.time.Duration;
import java.util.Objects;
import raftkv.client.ClusterCalls;
import raftkv.client.KvException;
import raftkv.client.session.CopyFailure;
import raftkv.proto.kv.v1.ReportBackupRequest;

/** Sends reports about backups to the cluster's health monitoring. */
public final class BackupReports {
  /** The time that each node gets. It may need one health poll to respond. */
  public static final Duration TIMEOUT = Duration.ofSeconds(5);

  private BackupReports() {}

  /**
   * Tries each endpoint once, until a node accepts the report. That node tells the others.
   *
   * @param first the endpoint to try first
   * @return the endpoint that accepted it
   * @throws KvException if none did
   */
  public static int send(
      ClusterCalls cluster, int first, ReportBackupRequest report, Duration timeout) {
    KvException failure = null;
    int count = cluster.endpoints().size();
    for (int i = 0; i < count; i++) {
      int endpoint = (first + i) % count;
      try {
        Futures.on(cluster.reportBackup(endpoint, report, timeout));
        return endpoint;
      } catch (KvException refused) {
        // The reason of a node that responds says more than that another one is down.
        boolean isDown = refused.reason().equals(CopyFailure.NOT_CONNECTED);
        failure = failure == null || !isDown ? refused : failure;
      }
    }
    throw Objects.requireNonNull(failure);
  }
}

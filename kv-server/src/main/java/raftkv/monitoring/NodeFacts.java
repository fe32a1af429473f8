package raftkv.monitoring;

import raftkv.api.etcd.BackendQuota;
import raftkv.node.contract.NodeStatus;
import raftkv.state.WriteCounts;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;

/**
 * A node and its state at one moment. Taken on the node's loop, written by another thread.
 *
 * @param keys the number of keys
 * @param dataBytes the size of keys, values and sessions in memory
 * @param liveBytes the size of keys and values, in memory and on disk
 * @param historyBytes the size of the kept changes
 * @param historyAgeNanos how far back they reach, at least
 * @param clients the number of connected clients
 * @param certificateEndMillis when its certificate ends; 0 without TLS
 * @param expiringClients how many clients' certificates expire soon
 * @param nowNanos the loop's time
 */
record NodeFacts(
    NodeStatus status,
    long keys,
    int sessions,
    double clientIdsUsed,
    int leases,
    long dataBytes,
    long liveBytes,
    long historyBytes,
    long historyAgeNanos,
    WriteCounts.Totals writes,
    OnlineLimits limits,
    int watches,
    int clients,
    int maxClients,
    long certificateEndMillis,
    int expiringClients,
    long nowNanos) {
  /** The value of a limit; 0 if there is none. */
  long limit(Limit limit) {
    return limits.values().getOrDefault(limit, 0L);
  }

  long projectedQuotaBytes(long freeDiskBytes) {
    return BackendQuota.project(status, limits, liveBytes, dataBytes, freeDiskBytes);
  }
}

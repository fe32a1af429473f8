package raftkv.monitoring.health;

import raftkv.node.contract.Condition;

/**
 * What a node says about itself.
 *
 * @param monitoringUrl its status page, such as "http://10.0.0.2:9102"; empty if none is known
 * @param certificateEndMillis when its certificate expires, in Unix time; 0 if none is known
 * @param backups what it knows about the cluster's backups
 * @param acceptsPlaintextPasswords whether authentication is on, but clients need not use TLS
 * @param wouldFormSecondCluster whether it would do so if it lost its disk
 * @param isReady as it has measured
 */
public record NodeReport(
    String version,
    long uptimeMillis,
    Condition condition,
    Replication replication,
    String monitoringUrl,
    Capacity capacity,
    long certificateEndMillis,
    BackupStatus backups,
    boolean acceptsPlaintextPasswords,
    boolean wouldFormSecondCluster,
    boolean isReady) {
  /** Stricter than ready, which outlasts an election. */
  boolean takesClients() {
    return isReady && condition.isServing();
  }

  /** Whether it serves and can append to its log, so that it can stand in for a failed voter. */
  boolean isWorking() {
    return takesClients() && !condition.isShortage();
  }

  /**
   * The node's position in the Raft log.
   *
   * @param reachedIndex the last entry that it has both stored and applied
   * @param counts whether it counts towards a majority
   */
  public record Replication(
      boolean isLeader, long term, long commitIndex, long reachedIndex, boolean counts) {}

  /**
   * How full the node is. Sizes are in bytes.
   *
   * @param indexBytes the data in memory; the store is full above {@code maxIndexBytes}
   * @param dataBytes the live data in memory and on disk; the store is full above {@code
   *     quotaBytes}, unless that is 0
   * @param storedBytes the size of its WAL and value files
   * @param clientIdsPercent how many are used; at 100, new ids without {@code session_start} are
   *     refused
   * @param watchesExceedHeap whether its streams take clearly more heap than the data leaves them
   */
  public record Capacity(
      long indexBytes,
      long maxIndexBytes,
      long dataBytes,
      long quotaBytes,
      long storedBytes,
      long freeDiskBytes,
      long historyAgeMillis,
      int clientIdsPercent,
      boolean watchesExceedHeap) {}
}

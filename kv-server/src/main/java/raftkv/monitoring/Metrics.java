package raftkv.monitoring;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import raftkv.api.CallMetrics;
import raftkv.api.MethodCalls;
import raftkv.api.etcd.EtcdVersion;
import raftkv.monitoring.health.ClusterHealth;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.DurationHistogram;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.state.WriteCounts;
import raftkv.state.model.Limit;

/**
 * All metrics of a node. Names that begin with {@code etcd_} and {@code grpc_server_} are those
 * that the published alerts and dashboards for etcd use; where they say the same as one of ours,
 * both are there.
 *
 * @param calls the calls of clients
 * @param forces the durations of all fsyncs
 * @param freeDiskBytes the free space of the data directory's disk
 * @param health the cluster's latest health; never blocks
 * @param checkpointForces the durations of fsyncs outside the WAL
 */
public record Metrics(
    NodeId self,
    EtcdVersion etcdVersion,
    CallMetrics calls,
    DurationHistogram forces,
    LongSupplier freeDiskBytes,
    Supplier<ClusterHealth> health,
    DurationHistogram checkpointForces,
    BooleanSupplier isClientPortClosed) {
  private static final double NANOS = 1e9;

  /** The text for Prometheus. */
  String text(NodeFacts facts) {
    NodeStatus status = facts.status();
    PrometheusText text = new PrometheusText();
    addCondition(text, status.isReady(), MonitoringPages.openCondition(status));
    addRaft(text, status);
    MemberMetrics.addTo(text, status);
    addData(text, facts);
    addOperations(text, facts.writes());
    addLog(text, status);
    addValues(text, status.values());
    return finish(text);
  }

  /** The text while the node is starting or stalled. An absent series would fire no alert. */
  String textWithoutLoop(String condition) {
    PrometheusText text = new PrometheusText();
    addCondition(text, false, condition);
    return finish(text);
  }

  /** Adds the metrics that need no event loop. */
  private String finish(PrometheusText text) {
    text.gauge("etcd_server_id", "Always 1; the label is this node's id in hexadecimal.")
        .value(1, "server_id", Long.toHexString(self.value()));
    text.gauge("etcd_server_version", "Always 1; the label is the version of etcd's API.")
        .value(1, "server_version", etcdVersion.server());
    HealthMetrics.addTo(text, health.get());
    text.gauge(
            "raftkv_client_port_closed",
            "1 while --client-port accepts no connections: before the node is first ready, and while it sends its clients to other nodes. 0 without that option.")
        .value(isClientPortClosed.getAsBoolean());
    text.histogram(
            "raftkv_disk_force_seconds",
            "Latency of all fsyncs of files, most of which are the WAL's.")
        .durations(forces)
        .histogram("etcd_disk_wal_fsync_duration_seconds", "Alias of raftkv_disk_force_seconds.")
        .durations(forces)
        .histogram(
            "etcd_disk_backend_commit_duration_seconds",
            "Latency of fsyncs outside the WAL, such as those of checkpoints. They are rare, so graphs have gaps.")
        .durations(checkpointForces);
    text.gauge("raftkv_disk_free_bytes", "Free space on the data directory's disk.")
        .value(freeDiskBytes.getAsLong());
    NetworkMetrics.addTo(text, calls);
    ProcessMetrics.addTo(text);
    return text.toString();
  }

  private static void addCondition(PrometheusText text, boolean isServing, String condition) {
    text.gauge("raftkv_serving", "1 if this node is ready, as in /readyz.").value(isServing);
    text.gauge(
            "raftkv_healthy",
            "1 if this node is healthy. Otherwise 0, and the label names its condition.")
        .value(condition.isEmpty(), "condition", condition);
  }

  private static void addRaft(PrometheusText text, NodeStatus status) {
    NodeView raft = status.raft();
    boolean leads = raft.role() == NodeView.RoleName.LEADER;
    text.gauge("raftkv_is_leader", "1 if this node is the leader.").value(leads);
    text.gauge("etcd_server_is_leader", "Alias of raftkv_is_leader.").value(leads);
    text.gauge("raftkv_has_leader", "1 if this node knows a leader.").value(raft.leader() != null);
    text.gauge("etcd_server_has_leader", "Alias of raftkv_has_leader.")
        .value(raft.leader() != null);
    text.counter("raftkv_leader_changes_total", "Leader changes that this node has seen.")
        .value(status.leaders().changes());
    text.counter("etcd_server_leader_changes_seen_total", "Alias of raftkv_leader_changes_total.")
        .value(status.leaders().changes());
    text.gauge("raftkv_term", "Current Raft term.").value(raft.term());
    text.gauge("raftkv_commit_index", "Highest log index known to be committed.")
        .value(raft.commitIndex());
    text.gauge("raftkv_applied_index", "Highest log index applied to the state.")
        .value(raft.appliedIndex());
    text.counter("etcd_server_proposals_committed_total", "Alias of raftkv_commit_index.")
        .value(raft.commitIndex());
    text.counter("etcd_server_proposals_applied_total", "Alias of raftkv_applied_index.")
        .value(raft.appliedIndex());
    text.gauge("etcd_server_proposals_pending", "Log entries that are not committed yet.")
        .value(raft.lastIndex() - raft.commitIndex());
    text.gauge("raftkv_waiting_requests", "Requests in flight.").value(status.waitingRequests());
    text.gauge("raftkv_loop_lateness_seconds", "Scheduling delay of the event loop.")
        .value(raft.latenessNanos() / NANOS);
    text.gauge("raftkv_election_timeout_seconds", "Current maximum election timeout.")
        .value(raft.longestTimeoutNanos() / NANOS);
  }

  private void addData(PrometheusText text, NodeFacts facts) {
    text.gauge("raftkv_keys", "Number of keys.").value(facts.keys());
    text.gauge("raftkv_sessions", "Number of client sessions.").value(facts.sessions());
    text.gauge(
            "raftkv_client_ids_used_ratio",
            "How full the record of evicted client ids is, from 0 to 1, where new ids without session_start begin to be refused. 0 while no program uses such ids.")
        .value(facts.clientIdsUsed());
    text.gauge("raftkv_leases", "Number of leases.").value(facts.leases());
    text.gauge("raftkv_watches", "Open watches on this node.").value(facts.watches());
    addSizes(text, facts);
    text.gauge("raftkv_client_connections", "Open client connections.").value(facts.clients());
    if (facts.certificateEndMillis() > 0) {
      text.gauge(
              "raftkv_certificate_end_seconds",
              "When the node's certificate or one of its CAs expires, in Unix time. Absent without TLS.")
          .value(facts.certificateEndMillis() / 1_000);
      text.gauge(
              "raftkv_client_certificates_expiring",
              "Certificates that expire soon, of the node's clients in the last hour. Absent without TLS.")
          .value(facts.expiringClients());
    }
    text.gauge("raftkv_max_client_connections", "Limit on client connections.")
        .value(facts.maxClients());
  }

  private void addSizes(PrometheusText text, NodeFacts facts) {
    NodeStatus.StoreStatus store = facts.status().store();
    text.gauge(
            "raftkv_data_bytes",
            "Size of the keys and values in memory, which counts toward the limit of the store.")
        .value(facts.dataBytes());
    text.gauge("raftkv_max_data_bytes", "Limit on raftkv_data_bytes; above it the store is full.")
        .value(store.maxIndexBytes());
    text.gauge("raftkv_live_bytes", "Size of the live data, in memory and on disk.")
        .value(facts.liveBytes());
    text.gauge("raftkv_quota_bytes", "Quota on raftkv_live_bytes; 0 if there is none.")
        .value(facts.limit(Limit.DATA_BYTES));
    text.gauge("raftkv_store_full", "1 if the data exceeds the memory limit or the quota.")
        .value(store.isFull());
    text.gauge("raftkv_history_bytes", "Size of the history.").value(facts.historyBytes());
    text.gauge("raftkv_history_age_seconds", "How far back the history reaches, at least.")
        .value(TimeUnit.NANOSECONDS.toSeconds(facts.historyAgeNanos()));
    text.gauge(
            "raftkv_history_retention_seconds",
            "How long the history is configured to keep changes.")
        .value(facts.limit(Limit.HISTORY_MILLIS) / 1_000);
    text.gauge("etcd_mvcc_db_total_size_in_bytes", "Alias of raftkv_live_bytes.")
        .value(facts.liveBytes());
    text.gauge(
            "etcd_mvcc_db_total_size_in_use_in_bytes",
            "Alias of raftkv_live_bytes. It equals the total size, because there is nothing to defragment.")
        .value(facts.liveBytes());
    text.gauge(
            "etcd_server_quota_backend_bytes",
            "Projected size of the live data at which the quota, the heap or the disk is full.")
        .value(facts.projectedQuotaBytes(freeDiskBytes.getAsLong()));
  }

  private void addOperations(PrometheusText text, WriteCounts.Totals writes) {
    text.counter(
            "etcd_mvcc_put_total",
            "Puts that this node has applied, including those in transactions and in the log that it replayed at startup.")
        .value(writes.puts());
    text.counter(
            "etcd_mvcc_delete_total",
            "Deletes that this node has applied, counted like etcd_mvcc_put_total.")
        .value(writes.deletes());
    text.counter(
            "etcd_mvcc_txn_total",
            "Transactions with conditions or several steps that this node has applied or replayed. Read-only ones are not counted.")
        .value(writes.transactions());
    text.counter(
            "etcd_mvcc_range_total",
            "Successful reads of a key or range on this node, outside transactions.")
        .value(
            calls.methods().stream()
                .filter(MethodCalls::isRead)
                .mapToLong(MethodCalls::succeededCount)
                .sum());
  }

  private static void addLog(PrometheusText text, NodeStatus status) {
    NodeStatus.SnapshotStatus snapshots = status.snapshots();
    text.gauge("raftkv_log_bytes", "Size of the WAL files.").value(snapshots.storedLogBytes());
    text.gauge("raftkv_snapshot_bytes", "Size of the latest checkpoint.")
        .value(snapshots.lastBytes());
    text.gauge("raftkv_snapshot_index", "Last log index in the latest checkpoint.")
        .value(snapshots.lastIndex());
    text.counter(
            "raftkv_snapshots_damaged_total",
            "Checkpoints found damaged or missing since the start.")
        .value(snapshots.damaged());
    text.counter("raftkv_loop_turns_total", "Iterations of the event loop.")
        .value(status.turns().turns());
    text.counter("raftkv_loop_busy_seconds_total", "Time that the event loop was busy.")
        .value(status.turns().totalNanos() / NANOS);
    text.counter(
            "raftkv_loop_slow_turns_total", "Iterations of the event loop that took over 50 ms.")
        .value(status.turns().slowTurns());
  }

  private static void addValues(PrometheusText text, NodeStatus.ValueStatus values) {
    text.gauge("raftkv_value_file_bytes", "Size of the value files, without the WAL.")
        .value(values.fileBytes());
    text.gauge("raftkv_values_damaged", "Damaged values that await repair.")
        .value(values.damaged());
    text.counter("raftkv_values_repaired_total", "Damaged values replaced with an intact copy.")
        .value(values.repaired());
    text.counter("raftkv_scrubbed_bytes_total", "Bytes verified by the background scrub.")
        .value(values.scrubbedBytes());
    text.counter("raftkv_scrubs_total", "Completed scrubs of all values on disk.")
        .value(values.scrubs());
  }
}

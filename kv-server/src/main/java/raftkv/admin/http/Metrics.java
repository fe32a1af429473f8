package raftkv.admin.http;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.api.CallMetrics;
import raftkv.node.contract.NodeStatus;
import raftkv.ports.DurationHistogram;
import raftkv.raft.NodeView;
import raftkv.state.model.Limit;

/**
 * All metrics of a node. Names that begin with {@code etcd_} and {@code grpc_server_} are those
 * that the published alerts and dashboards for etcd use; where they say the same as one of ours,
 * both are there.
 *
 * @param calls the calls of clients
 * @param forces how long the disk takes to make a file durable
 * @param freeDiskBytes the free space of the data directory's disk
 */
public record Metrics(CallMetrics calls, DurationHistogram forces, LongSupplier freeDiskBytes) {
  private static final double NANOS = 1e9;

  /** The text for Prometheus; without a node, only what the process knows. */
  String text(@Nullable NodeFacts facts) {
    PrometheusText text = new PrometheusText();
    if (facts != null) {
      addRaft(text, facts.status());
      MemberMetrics.addTo(text, facts.status());
      addData(text, facts);
      addLog(text, facts.status());
      addValues(text, facts.status().values());
    }
    text.histogram("raftkv_disk_force_seconds", "Time to make written bytes durable.")
        .durations(forces)
        .histogram("etcd_disk_wal_fsync_duration_seconds", "The same, as etcd names it.")
        .durations(forces);
    text.gauge("raftkv_disk_free_bytes", "Free space on the disk of the data directory.")
        .value(freeDiskBytes.getAsLong());
    addCalls(text);
    ProcessMetrics.addTo(text);
    return text.toString();
  }

  private static void addRaft(PrometheusText text, NodeStatus status) {
    NodeView raft = status.raft();
    boolean leads = raft.role() == NodeView.RoleName.LEADER;
    text.gauge("raftkv_serving", "1 if this node serves clients.").value(status.isServing());
    text.gauge("raftkv_healthy", "1 if nothing is wrong; else the label says what.")
        .value(status.condition().isEmpty(), "condition", MonitoringPages.openCondition(status));
    text.gauge("raftkv_is_leader", "1 on the leader.").value(leads);
    text.gauge("etcd_server_is_leader", "The same, as etcd names it.").value(leads);
    text.gauge("raftkv_has_leader", "1 if this node knows a leader.").value(raft.leader() != null);
    text.gauge("etcd_server_has_leader", "The same, as etcd names it.")
        .value(raft.leader() != null);
    text.counter("raftkv_leader_changes_total", "New leaders that this node has seen.")
        .value(status.leaders().changes());
    text.counter("etcd_server_leader_changes_seen_total", "The same, as etcd names it.")
        .value(status.leaders().changes());
    text.gauge("raftkv_term", "The present term.").value(raft.term());
    text.gauge("raftkv_commit_index", "The last index known to be committed.")
        .value(raft.commitIndex());
    text.gauge("raftkv_applied_index", "The last index whose change is in the state.")
        .value(raft.appliedIndex());
    text.gauge("raftkv_waiting_requests", "Requests without an answer yet.")
        .value(status.waitingRequests());
    text.gauge("raftkv_loop_lateness_seconds", "How late this node's loop wakes.")
        .value(raft.latenessNanos() / NANOS);
    text.gauge("raftkv_election_timeout_seconds", "The longest wait for a silent leader.")
        .value(raft.longestTimeoutNanos() / NANOS);
  }

  private void addData(PrometheusText text, NodeFacts facts) {
    text.gauge("raftkv_keys", "Keys.").value(facts.keys());
    text.gauge("raftkv_sessions", "Sessions of clients.").value(facts.sessions());
    text.gauge("raftkv_leases", "Leases.").value(facts.leases());
    text.gauge("raftkv_watches", "Open watches on this node.").value(facts.watches());
    addSizes(text, facts);
    text.gauge("raftkv_client_connections", "Connected clients.").value(facts.clients());
    if (facts.certificateEndMillis() > 0) {
      text.gauge("raftkv_certificate_end_seconds", "When the certificate ends, since 1970.")
          .value(facts.certificateEndMillis() / 1_000);
    }
    text.gauge("raftkv_max_client_connections", "The largest allowed number of clients.")
        .value(facts.maxClients());
  }

  private void addSizes(PrometheusText text, NodeFacts facts) {
    NodeStatus.StoreStatus store = facts.status().store();
    text.gauge("raftkv_data_bytes", "Size of keys, values and sessions in memory.")
        .value(facts.dataBytes());
    text.gauge("raftkv_max_data_bytes", "The size at which only deletes are accepted.")
        .value(store.maxIndexBytes());
    text.gauge("raftkv_live_bytes", "Size of the live data, in memory and on disk.")
        .value(facts.liveBytes());
    text.gauge("raftkv_quota_bytes", "The quota on the live data; 0 if there is none.")
        .value(facts.limit(Limit.DATA_BYTES));
    text.gauge("raftkv_store_full", "1 if the data exceeds either limit.").value(store.isFull());
    text.gauge("raftkv_history_bytes", "Size of the earlier changes that are kept.")
        .value(facts.historyBytes());
    text.gauge("raftkv_history_age_seconds", "How far back they reach, at most the uptime.")
        .value(TimeUnit.NANOSECONDS.toSeconds(store.historyAgeNanos()));
    text.gauge("raftkv_history_retention_seconds", "How far back they should reach.")
        .value(facts.limit(Limit.HISTORY_MILLIS) / 1_000);
    text.gauge("etcd_mvcc_db_total_size_in_bytes", "raftkv_live_bytes, as etcd names it.")
        .value(facts.liveBytes());
    text.gauge("etcd_mvcc_db_total_size_in_use_in_bytes", "The same.").value(facts.liveBytes());
    text.gauge(
            "etcd_server_quota_backend_bytes",
            "The size at which such data fills the store or disk.")
        .value(facts.projectedQuotaBytes(freeDiskBytes.getAsLong()));
  }

  private static void addLog(PrometheusText text, NodeStatus status) {
    NodeStatus.SnapshotStatus snapshots = status.snapshots();
    text.gauge("raftkv_log_bytes", "Size of the log's files.").value(snapshots.storedLogBytes());
    text.gauge("raftkv_snapshot_bytes", "Size of the newest snapshot.")
        .value(snapshots.lastBytes());
    text.gauge("raftkv_snapshot_index", "The last index in the newest snapshot.")
        .value(snapshots.lastIndex());
    text.counter("raftkv_loop_turns_total", "Turns of the node's loop.")
        .value(status.turns().turns());
    text.counter("raftkv_loop_busy_seconds_total", "Time of all turns.")
        .value(status.turns().totalNanos() / NANOS);
    text.counter("raftkv_loop_slow_turns_total", "Turns of more than 50 ms.")
        .value(status.turns().slowTurns());
  }

  private static void addValues(PrometheusText text, NodeStatus.ValueStatus values) {
    text.gauge("raftkv_value_file_bytes", "Size of the value files, without the WAL.")
        .value(values.fileBytes());
    text.gauge("raftkv_values_damaged", "Values that are damaged on disk and not repaired yet.")
        .value(values.damaged());
    text.counter("raftkv_values_repaired_total", "Damaged values replaced with an intact copy.")
        .value(values.repaired());
    text.counter("raftkv_scrubbed_bytes_total", "Size of the values that the scrub has checked.")
        .value(values.scrubbedBytes());
    text.counter("raftkv_scrubs_total", "Completed scrubs of all values on disk.")
        .value(values.scrubs());
  }

  private void addCalls(PrometheusText text) {
    text.counter("grpc_server_started_total", "Calls of clients that have begun.");
    for (CallMetrics.MethodCalls calls : calls.methods()) {
      text.value(calls.started.get(), calls.labels());
    }
    text.counter("grpc_server_handled_total", "Calls of clients that have ended, by status.");
    for (CallMetrics.MethodCalls calls : calls.methods()) {
      calls.ended.forEach(
          (code, count) -> text.value(count.get(), calls.labels("grpc_code", code)));
    }
    text.histogram("grpc_server_handling_seconds", "Time from the start of a call to its end.");
    for (CallMetrics.MethodCalls calls : calls.methods()) {
      text.durations(calls.durations, calls.labels());
    }
  }
}

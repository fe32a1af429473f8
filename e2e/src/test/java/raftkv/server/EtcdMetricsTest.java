package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.api.etcd.EtcdVersion;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * The series that etcd's alerts and dashboard query, scraped as etcd's are: from the {@code --port}
 * of nodes without {@code --http-port}.
 */
class EtcdMetricsTest {
  private static final String PUT = "{\"key\":\"YQ==\",\"value\":\"Yg==\"}";

  @TempDir private static Path directory;
  private static KvCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = Internals.clusterIn(directory, 2).start();
    ReflectionClient.of(cluster, 1).call("etcdserverpb.KV/Put", PUT);
    ReflectionClient.of(cluster, 2).call("etcdserverpb.KV/Put", PUT);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** The sum of the series that have this name and these labels; NaN if there is none. */
  private static double sum(int node, String selector) {
    List<String> parts = List.of(selector.split(" "));
    return new MonitoringClient(cluster.port(node))
        .page("/metrics")
        .lines()
        .filter(line -> line.startsWith(parts.get(0) + "{") || line.startsWith(parts.get(0) + " "))
        .filter(line -> parts.stream().allMatch(line::contains))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .reduce(Double::sum)
        .orElse(Double.NaN);
  }

  private static void awaitCondition(String what, Callable<Boolean> holds) {
    await(what).pollDelay(Duration.ZERO).atMost(Duration.ofSeconds(60)).until(holds);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "etcd_server_has_leader",
        "etcd_server_leader_changes_seen_total",
        "etcd_server_proposals_committed_total",
        "etcd_server_proposals_applied_total",
        "etcd_server_quota_backend_bytes",
        "etcd_mvcc_db_total_size_in_bytes",
        "etcd_mvcc_db_total_size_in_use_in_bytes",
        "etcd_disk_wal_fsync_duration_seconds_bucket le=\"+Inf\"",
        "etcd_disk_backend_commit_duration_seconds_bucket le=\"+Inf\"",
        "etcd_network_client_grpc_received_bytes_total",
        "etcd_network_client_grpc_sent_bytes_total",
        "etcd_network_peer_received_bytes_total",
        "etcd_network_peer_sent_bytes_total",
        "etcd_network_peer_round_trip_time_seconds_bucket To= le=\"+Inf\"",
        "grpc_server_started_total grpc_type=\"unary\"",
        "grpc_server_handled_total grpc_type=\"unary\" grpc_method=\"Put\" grpc_code=\"OK\"",
        "grpc_server_handling_seconds_bucket grpc_type=\"unary\" grpc_method=\"Put\" le=\"+Inf\""
      })
  void leaderAndFollowerMeasure(String selector) {
    awaitCondition(selector, () -> sum(1, selector) > 0 && sum(2, selector) > 0);
  }

  @Test
  void residentMemoryIsMeasuredWhereTheSystemReportsIt() {
    double bytes = sum(1, "process_resident_memory_bytes");

    assertThat(bytes > 10_000_000).isEqualTo(Files.exists(Path.of("/proc/self/status")));
  }

  @Test
  void responsesInJsonCountAsTraffic() throws IOException {
    double before = sum(1, "etcd_network_client_grpc_sent_bytes_total");
    try (RawHttp http = new RawHttp(cluster.port(1))) {
      assertThat(http.post("/v3/kv/range", "{\"key\":\"YQ==\"}").body()).contains("Yg==");
    }

    assertThat(sum(1, "etcd_network_client_grpc_sent_bytes_total")).isGreaterThan(before);
  }

  /** Without a first sample of 0, the rate of a counter misses its first increase. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "Unknown",
        "FailedPrecondition",
        "ResourceExhausted",
        "Internal",
        "Unavailable",
        "DataLoss",
        "DeadlineExceeded"
      })
  void failuresStartAtZero(String code) {
    String selector = "grpc_server_handled_total grpc_type=\"unary\" grpc_code=\"" + code + "\"";

    assertThat(sum(1, selector + " grpc_method=\"Put\"")).isZero();
    assertThat(sum(1, selector + " grpc_method=\"Compact\"")).isZero();
  }

  @Test
  void openStreamsAreThoseStartedAndNotHandled() throws IOException {
    assertThat(openStreams("Watch")).isZero();
    assertThat(openStreams("Lease")).isZero();

    try (RawHttp watcher = new RawHttp(cluster.port(1))) {
      watcher.send("POST /v3/watch", "{\"create_request\":{\"key\":\"YQ==\"}}").head();
      assertThat(openStreams("Watch")).isOne();
    }
    awaitCondition("the watch has ended", () -> openStreams("Watch") == 0);
  }

  private static double openStreams(String service) {
    String labels = " grpc_service=\"etcdserverpb." + service + "\" grpc_type=\"bidi_stream\"";
    return sum(1, "grpc_server_started_total" + labels)
        - sum(1, "grpc_server_handled_total" + labels);
  }

  @Test
  void everyMemberCountsWritesButOnlyItsOwnReads() throws Exception {
    String put = "{\"request_put\":{\"key\":\"eA==\"}}";
    String delete = "{\"request_delete_range\":{\"key\":\"eQ==\"}}";
    ReflectionClient client = ReflectionClient.of(cluster, 2);
    client.call("etcdserverpb.KV/Txn", "{\"success\":[" + put + "," + delete + "]}");
    client.call("etcdserverpb.KV/Range", "{\"key\":\"eA==\"}");
    client.call("kv.v1.KvService/Get", "{\"key\":\"x\"}");

    awaitCondition("two reads", () -> sum(2, "etcd_mvcc_range_total") == 2);
    for (int node : List.of(1, 2)) {
      awaitCondition("a transaction", () -> sum(node, "etcd_mvcc_txn_total") == 1);
      assertThat(sum(node, "etcd_mvcc_put_total")).isEqualTo(3);
      assertThat(sum(node, "etcd_mvcc_delete_total")).isOne();
    }
  }

  @Test
  void membersNameThemselvesAsInStatus() {
    assertThat(sum(2, "etcd_server_id server_id=\"2\"")).isOne();
    assertThat(sum(2, "etcd_server_version server_version=\"" + EtcdVersion.DEFAULT)).isOne();
  }

  @Test
  void troubleHasItsSeriesBeforeItHappens() {
    Stream.of(
            "etcd_server_proposals_failed_total",
            "etcd_server_proposals_pending",
            "etcd_network_peer_sent_failures_total To=\"2\"")
        .forEach(selector -> awaitCondition(selector, () -> sum(1, selector) >= 0));
    assertThat(sum(1, "etcd_server_proposals_failed_total")).isZero();
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Waiting;
import raftkv.monitoring.health.BackupStatus;
import raftkv.monitoring.health.BackupStatusFile;
import raftkv.monitoring.health.Problem;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.TestCertificates;

/** What a running node shows on its port for monitoring. */
class MonitoringTest {
  private static final String REPORT = "kv.v1.ClusterService/ReportBackup";
  private static final String PUT = "kv.v1.KvService/Put";

  private final MonitoringClient monitoring = new MonitoringClient();
  private final int port = monitoring.port;

  @TempDir private Path directory;

  @Test
  void runningNodeShowsItsStateAndCalls() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build()) {
      cluster.startNode(1, "--http-port", "" + port);
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> monitoring.get("/readyz").status() == 200);
      ReflectionClient.of(cluster, 1).call(PUT, "{\"key\":\"a\",\"value\":\"b\"}");

      assertThat(monitoring.page("/livez")).isEqualTo("ok\n");
      assertThat(monitoring.page("/version")).isEqualTo("{\"version\":\"test\"}\n");
      assertThat(monitoring.page("/metrics").lines())
          .contains(
              "raftkv_is_leader 1",
              "etcd_server_has_leader 1",
              "# TYPE etcd_server_proposals_committed_total counter",
              "# TYPE etcd_server_proposals_applied_total counter",
              "etcd_server_proposals_pending 0",
              "etcd_server_leader_changes_seen_total 1",
              "raftkv_healthy{condition=\"\"} 1",
              "raftkv_keys 1",
              "grpc_server_handled_total{grpc_service=\"kv.v1.KvService\",grpc_method=\"Put\","
                  + "grpc_type=\"unary\",grpc_code=\"OK\"} 1")
          .noneMatch(line -> line.equals("raftkv_disk_force_seconds_count 0"));
    }
  }

  @Tag("long")
  @Test
  void theHistorysAgeSurvivesARestart() {
    try (KvCluster cluster =
        Internals.clusterIn(directory, 1).options("--http-port", "" + port).start()) {
      cluster.client().put("a", "b");
      Callable<Long> ageMillis =
          () -> cluster.client().cluster().limits().join().getUsage().getHistoryAgeMs();
      Waiting.eventually("an old history").until(ageMillis, age -> age > 6_000);

      cluster.restart(1);

      // The first time mark can be later than the first change.
      String atLeastThree = "([3-9]|\\d\\d)";
      assertThat(monitoring.page("/")).containsPattern("History age\\D*" + atLeastThree + " s");
      assertThat(monitoring.page("/metrics"))
          .containsPattern("history_age_seconds " + atLeastThree);
      assertThat(cluster.client().cluster().limits().join().getUsage().getHistoryAgeMs())
          .isGreaterThan(3_000);
    }
  }

  /** Alerts, dashboard and manual name only metrics and alerts that exist. */
  @Tag("long")
  @Test
  void filesForMonitoringFitTheMetrics() throws Exception {
    Path files = Path.of("../monitoring");
    String alerts = Files.readString(files.resolve("alerts.yml"));
    String manual = Files.readString(Path.of("../docs/monitoring.md"));
    String used = alerts + Files.readString(files.resolve("dashboard.json"));
    new BackupStatusFile(Files.createDirectory(directory.resolve("node1")), Assertions::fail)
        .write(new BackupStatus(1, BackupStatus.NONE.maxAge(), new BackupStatus.Archive(1, 1, 1)));
    Path certificate = TestCertificates.directory().resolve("node1");
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build()) {
      cluster.startNode(
          1,
          "--http-port",
          "" + port,
          "--tls-cert",
          certificate.resolve("tls.crt").toString(),
          "--tls-key",
          certificate.resolve("tls.key").toString(),
          "--tls-ca",
          certificate.resolve("ca.crt").toString());
      monitoring.awaitPage("/readyz", "ok\n");
      String metrics = monitoring.awaitPage("/metrics", "state=\"healthy\"} 1");

      assertThat(matches("\\b(raftkv|etcd|grpc_server|process|jvm)_[a-z_]+(?=[\\[{ ,)])", used))
          .hasSizeGreaterThan(15)
          .allMatch(name -> metrics.contains("# TYPE " + name.replace("_bucket", "") + " "));
      assertThat(matches("(?<=alert: )\\w+", alerts))
          .hasSize(32)
          .allMatch(alert -> manual.contains("| " + alert + " |"));
    }
  }

  @Test
  void everyProblemHasARunbookAndAlertsSelectOnlyThose() throws IOException {
    String manual = Files.readString(Path.of("../docs/troubleshooting.md"));
    String alerts = Files.readString(Path.of("../monitoring/alerts.yml"));
    List<String> kinds = Stream.of(Problem.Kind.values()).map(Problem.Kind::word).toList();

    assertThat(matches("(?<=\n### ).+", manual))
        .map(title -> title.toLowerCase(Locale.ROOT).replace(' ', '_'))
        .containsAll(kinds);
    assertThat(matches("(?<=problem=\")\\w+", alerts)).isNotEmpty().isSubsetOf(kinds);
  }

  @Test
  @Tag("long")
  void followerSeesTheWholeClusterWithoutCountingThePolls() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).build()) {
      cluster.startNode(2);
      cluster.startNode(3);
      cluster.startNode(1, "--http-port", "" + port);
      awaitHealth(cluster, 2, "HEALTH_STATE_HEALTHY");
      assertThat(awaitHealth(cluster, 3, "HEALTH_STATE_HEALTHY"))
          .contains("tolerates 1 more failure", "http://127.0.0.1:" + port);

      cluster.stop(3);

      assertThat(awaitHealth(cluster, 2, "node 3 is down")).contains("member_down");
      awaitHealth(cluster, 1, "2 of 3 voters available, tolerates no further failure");
      assertThat(monitoring.page("/metrics"))
          .contains(
              "raftkv_cluster_problem{problem=\"member_down\",member=\"3\"} 1",
              "etcd_network_peer_round_trip_time_seconds_count{To=\"2\"}")
          .containsPattern("etcd_network_peer_sent_failures_total.To=\"3\". [1-9]")
          .containsPattern("etcd_network_peer_sent_bytes_total [1-9]")
          .containsPattern("etcd_network_peer_received_bytes_total [1-9]")
          .doesNotContainPattern("grpc_method=\"Status\".*} [1-9]");
    }
  }

  @Tag("long")
  @Test
  void membersPollEachOtherWithAuthenticationOnAndWarnOfPlaintext() throws Exception {
    String secret = Files.writeString(directory.resolve("secret"), "s".repeat(32)).toString();
    try (KvCluster cluster = Internals.clusterIn(directory, 2).build()) {
      cluster.startNode(2, "--cluster-secret-file", secret);
      cluster.startNode(1, "--cluster-secret-file", secret, "--http-port", "" + port);
      awaitHealth(cluster, 1, "HEALTH_STATE_HEALTHY");
      cluster.awaitReady();
      ReflectionClient client = ReflectionClient.of(cluster, 1);
      client.call("etcdserverpb.Auth/UserAdd", "{\"name\":\"root\",\"password\":\"pw\"}");
      client.call("etcdserverpb.Auth/UserGrantRole", "{\"user\":\"root\",\"role\":\"root\"}");
      client.call("etcdserverpb.Auth/AuthEnable", "{}");

      assertThatThrownBy(() -> client.call("kv.v1.ClusterService/Health", "{}"))
          .hasMessageContaining("UNAUTHENTICATED");
      // Node 2 may apply the change a heartbeat after node 1, so later polls must succeed too.
      long polls = successfulPolls();
      Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> successfulPolls() > polls + 1);
      assertThat(monitoring.page("/metrics"))
          .contains("raftkv_cluster_problem{problem=\"auth_without_tls\"} 1");
    }
  }

  @Tag("long")
  @Test
  void reportedBackupSurvivesTheLossOfItsNodeAndARestartOfTheOther() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 2).start()) {
      assertThat(awaitHealth(cluster, 2, "HEALTH_STATE_HEALTHY")).doesNotContain("backupAgeMs");
      ReflectionClient.of(cluster, 1).call(REPORT, "{\"archive_index\":4711}");
      ReflectionClient.of(cluster, 1).call(REPORT, "{\"backup_saved\":true}");
      awaitHealth(cluster, 2, "backupAgeMs");

      cluster.stop(1);
      cluster.stop(2);
      cluster.startNode(2);

      assertThat(awaitHealth(cluster, 2, "backupAgeMs")).contains("\"4711\"", "archiveLagMs");
      ReflectionClient.of(cluster, 2).call(REPORT, "{\"archive_index\":0}");
      cluster.stop(2);
      cluster.startNode(2);
      assertThat(awaitHealth(cluster, 2, "backupAgeMs")).doesNotContain("archiveLagMs");
      for (String invalid :
          List.of("{}", "{\"backup_saved\":false}", "{\"max_age_ms\":315360000001}")) {
        assertThatThrownBy(() -> ReflectionClient.of(cluster, 2).call(REPORT, invalid))
            .hasMessageContaining("INVALID_ARGUMENT");
      }
    }
  }

  private long successfulPolls() {
    String pattern = "(?<=round_trip_time_seconds_count\\{To=\"2\"} )\\d+";
    return Long.parseLong(matches(pattern, monitoring.page("/metrics")).iterator().next());
  }

  private static String awaitHealth(KvCluster cluster, int node, String text) {
    return Awaitility.await(text)
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> ReflectionClient.of(cluster, node).call("kv.v1.ClusterService/Health", "{}"),
            health -> health.contains(text));
  }

  private static Set<String> matches(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  @Test
  void diagnosisHasNoValue() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build()) {
      cluster.startNode(1);
      ReflectionClient.of(cluster, 1).call(PUT, "{\"key\":\"a-key\",\"value\":\"a-value\"}");

      String diagnosis =
          ReflectionClient.of(cluster, 1).call("kv.v1.ClusterService/Diagnose", "{}");

      assertThat(diagnosis)
          .contains("threads.txt", "kv-1-loop", "configuration.txt", "raftkv_is_leader 1")
          .doesNotContain("a-key", "a-value");
    }
  }

  @Test
  @Tag("long")
  void statusPageShowsNoDataAndAnswersWhileTheLoopIsStalled() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build()) {
      cluster.startNode(1, "--http-port", "" + port);
      monitoring.awaitPage("/", "data-state=\"healthy\"");
      ReflectionClient.of(cluster, 1).call(PUT, "{\"key\":\"a-key\",\"value\":\"a-value\"}");

      assertThat(monitoring.page("/"))
          .contains("Data in memory", "won term", "KvService/Put")
          .doesNotContain("a-key", "a-value");

      CompletableFuture<Void> resumed = new CompletableFuture<>();
      Internals.requests(cluster, 1).status(status -> resumed.join());
      try {
        RawHttp.Response stalled = monitoring.get("/");
        assertThat(stalled.status()).isEqualTo(503);
        assertThat(stalled.body()).contains("until this node&#39;s event loop responds", "fsync");
      } finally {
        resumed.complete(null);
      }
    }
  }

  @Test
  void takenPortIsOneSentence() throws IOException {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build();
        ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      String option = "" + taken.getLocalPort();
      // The words depend on the system and its language.
      String inUse =
          catchThrowable(() -> new ServerSocket(port, 1, taken.getInetAddress()).close())
              .getMessage();

      assertThatThrownBy(() -> cluster.startNode(1, "--http-port", option))
          .isInstanceOf(StartFailure.class)
          .hasMessage("--http-port %s on 127.0.0.1 cannot be used: %s", option, inUse);
    }
  }
}

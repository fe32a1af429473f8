package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.AlertCheck;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Operator;
import raftkv.e2e.cluster.PausedThread;

/**
 * Provokes each problem on one TLS cluster. kv-cli, every running node's page and its metrics must
 * agree, the shipped alert must fire, and the runbook's remedy must clear all of them.
 */
@Tag("long")
@Tag("release")
class ClusterHealthIT {
  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final long DISK_BYTES = 1L << 30;

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Integer> httpPorts = Installation.freePorts(3);
  private final List<Integer> debugPorts = Installation.freePorts(3);
  private final AlertCheck alerts = new AlertCheck();

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Certificates certificates;
  private Cluster cluster;
  private Operator operator;
  private KvClient client;

  /** It cannot see the cluster, and reports only its own stall. */
  private @Nullable NodeProcess stalled;

  /** The state, and the kind of each problem. */
  private record Verdict(String state, List<String> problems) {
    static Verdict find(String text, String state, String problem) {
      return new Verdict(String.join(",", groups(text, state)), groups(text, problem));
    }

    private static List<String> groups(String text, String pattern) {
      return Pattern.compile(pattern).matcher(text).results().map(hit -> hit.group(1)).toList();
    }
  }

  @AfterEach
  void stop() {
    if (client != null) {
      client.close();
    }
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void everyProblemIsReportedAlikeAndResolvedByItsRunbook() throws Exception {
    assumeTrue(AlertCheck.isAvailable(), "there is no promtool on the PATH");
    startWithAnExpiringCertificate();

    expiringCertificate();
    memberDownAndNoQuorum();
    laggingFollower();
    fullStore();
    stalledLoop();
    fullDisk();

    alerts.verify(directory);
  }

  private void startWithAnExpiringCertificate() {
    certificates = Certificates.in(directory);
    certificates.renew("node2", 10);
    cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS);
    cluster.useTls(certificates.client("operator-alice"));
    operator = new Operator(cluster, certificates.of("operator-alice"));
    for (NodeProcess node : cluster.nodes()) {
      String port = httpPorts.get(node.id() - 1).toString();
      certificates.install(node, "--http-port", port, "--disk-quota", "" + DISK_BYTES);
      start(node);
    }
    cluster.awaitHealthy();
    client = cluster.connect(LIMIT);
  }

  private void start(NodeProcess node) {
    String debug = PausedThread.javaOption(debugPorts.get(node.id() - 1));
    node.startWith(Map.of("KV_HEAP", "192m", "KV_JAVA_OPTS", "-XX:TieredStopAtLevel=1 " + debug));
  }

  private void expiringCertificate() {
    expect("RaftkvCertificateEnds", "healthy", "certificate_expiring");
    certificates.renew("node2", 365);
    expectResolved("RaftkvCertificateEnds");
  }

  private void memberDownAndNoQuorum() {
    NodeProcess first = follower();
    NodeProcess second = cluster.awaitLeader();
    first.kill();
    expect("RaftkvMemberDown", "degraded", "member_down");
    second.kill();
    expect("RaftkvNoQuorum", "unavailable", "no_quorum", "member_down", "member_down");

    start(first);
    start(second);
    expectResolved("RaftkvMemberDown", "RaftkvNoQuorum");
  }

  private void laggingFollower() throws Exception {
    PausedThread disk = pause(follower(), "disk");
    client.put("lag", "1");
    expect("RaftkvMemberLags", "degraded", "member_unhealthy", "member_lagging");
    disk.resume();
    expectResolved("RaftkvMemberLags");
  }

  private void fullStore() {
    client.put("large", "v".repeat(1_200_000));
    operator.run("limits", "--data-quota=1m");
    expect("RaftkvStoreFull", "degraded", "store_full");
    client.delete("large");
    expectResolved("RaftkvStoreFull");
  }

  private void stalledLoop() throws Exception {
    NodeProcess node = follower();
    pause(node, "loop");
    stalled = node;
    Map<Integer, String> scrapes = expect("RaftkvLoopStalled", "degraded", "loop_stalled");
    assertThat(scrapes.get(node.id())).contains("\nraftkv_healthy{condition=\"loop stalled\"} 0\n");
    alerts.expect("RaftkvNodeUnhealthy", true, scrapes);

    node.kill();
    stalled = null;
    start(node);
    expectResolved("RaftkvLoopStalled", "RaftkvNodeUnhealthy");
  }

  /** A sparse file uses up the node's disk quota. */
  private void fullDisk() throws IOException {
    NodeProcess node = follower();
    Path filler = node.dataDirectory().resolve("damaged-long-ago");
    try (RandomAccessFile file = new RandomAccessFile(filler.toFile(), "rw")) {
      file.setLength(DISK_BYTES);
    }
    await("a full disk")
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(10))
        .until(
            () -> {
              client.put("value", "v".repeat(900_000));
              return cluster.status(node);
            },
            status -> status != null && status.getCondition().equals("disk full"));
    expect("RaftkvDiskFull", "degraded", "disk_full");
    Files.delete(filler);
    expectResolved("RaftkvDiskFull");
  }

  private NodeProcess follower() {
    return cluster.without(cluster.awaitLeader()).get(0);
  }

  private PausedThread pause(NodeProcess node, String job) throws Exception {
    return PausedThread.of(debugPorts.get(node.id() - 1), "kv-" + node.id() + "-" + job);
  }

  private Map<Integer, String> expect(String alert, String state, String... problems) {
    Verdict expected = new Verdict(state, List.of(problems));
    Map<Integer, String> scrapes = awaitOnAllNodes(expected);
    await("kv-cli").atMost(LIMIT).pollInSameThread().untilAsserted(() -> assertCliShows(expected));
    alerts.expect(alert, true, scrapes);
    return scrapes;
  }

  private void expectResolved(String... names) {
    Map<Integer, String> scrapes = awaitOnAllNodes(new Verdict("healthy", List.of()));
    operator.run("status", "--wait=healthy");
    List.of(names).forEach(alert -> alerts.expect(alert, false, scrapes));
  }

  /** Waits until all pages and metrics agree at the same time, and returns the metrics. */
  private Map<Integer, String> awaitOnAllNodes(Verdict expected) {
    Map<Integer, String> scrapes = new TreeMap<>();
    await(expected.toString())
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(700))
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .untilAsserted(() -> {
          for (NodeProcess node : cluster.without(stalled)) {
            if (node.isRunning()) {
              scrapes.put(node.id(), assertShows(node, expected));
            }
          }
          // Last, because its pages take two seconds.
          if (stalled != null) {
            Verdict own = new Verdict("unknown", expected.problems());
            scrapes.put(stalled.id(), assertShows(stalled, own));
          }
        });
    return scrapes;
  }

  /** The text names each problem's runbook, whose anchor is its kind. */
  private void assertCliShows(Verdict expected) {
    String report = operator.attemptBriefly("status").err();
    assertThat(Verdict.find(report.replace('-', '_'), "Cluster health: (\\w+)", "\\.md#(\\w+)"))
        .as(report)
        .isEqualTo(expected);
  }

  private String assertShows(NodeProcess node, Verdict expected) {
    CompletableFuture<String> page = get(node, "/");
    String metrics = get(node, "/metrics").join();
    assertThat(
            Verdict.find(
                metrics,
                "\nraftkv_cluster_health\\{state=\"(\\w+)\"} 1",
                "\nraftkv_cluster_problem\\{problem=\"(\\w+)\""))
        .as("the metrics of " + node)
        .isEqualTo(expected);
    assertThat(Verdict.find(page.join(), " data-state=\"(\\w+)\"", " data-problem=\"(\\w+)\""))
        .as("the page of " + node)
        .isEqualTo(expected);
    return metrics;
  }

  private CompletableFuture<String> get(NodeProcess node, String path) {
    URI address = URI.create("http://localhost:" + httpPorts.get(node.id() - 1) + path);
    return http.sendAsync(
            HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString())
        .thenApply(HttpResponse::body);
  }
}

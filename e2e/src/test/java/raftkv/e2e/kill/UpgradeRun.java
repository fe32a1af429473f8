package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: a cluster can be upgraded from an earlier release node by node while clients write and
 * read. No write is lost or applied twice, all replicas stay equal, and the earlier {@code kv-cli}
 * works with the new nodes. Method: the nodes start from the source tree that the system property
 * {@code released} names. Each node is stopped with SIGTERM and started with the current programs
 * on the same directory. After each replacement the leader is killed once, so that nodes of both
 * releases vote and get elected. The first node is also downgraded for a while. What only the new
 * release has is refused until the last node is replaced; then the earlier program is refused.
 */
class UpgradeRun {
  private static final Path RELEASED = Path.of(System.getProperty("released", "released"));
  private static final int WRITES_BETWEEN = 300;

  private static final int CANNOT_READ = 13;
  private static final String REFUSAL = "install a newer version there";

  /** Longer than it takes to replace a node. */
  private static final String DELAY = "--upgrade-delay-seconds=20";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void nodesOfAnEarlierReleaseAreReplacedOneByOneUnderLoad() throws IOException {
    long start = System.nanoTime();
    try (Cluster cluster = Cluster.of(3, directory)) {
      cluster.nodes().forEach(node -> node.install(RELEASED));
      cluster.startAll();
      cluster.awaitHealthy();
      List<String> versions;
      Verdict verdict;
      try (Load load = Load.start(cluster)) {
        load.awaitProgress(WRITES_BETWEEN);
        replace(cluster, load, cluster.node(1), null);
        replace(cluster, load, cluster.node(1), RELEASED);
        for (NodeProcess node : cluster.nodes()) {
          assertThat(leaseRefusal(cluster)).containsAnyOf("LEVEL_TOO_LOW", "Method not found");
          replace(cluster, load, node, null);
          killLeader(cluster, load);
        }
        cluster.awaitValue("the new level", () -> hasNewLevel(cluster) ? true : null);
        assertThat(leaseRefusal(cluster)).isEmpty();
        assertEarlierNodeIsRefused(cluster, load, cluster.node(2));
        versions = cluster.nodes().stream().map(node -> versionOf(cluster, node)).toList();
        verdict = Verdict.of(cluster, load);
      }

      verdict.report(summary(versions, start), "upgrade-run.txt");
      verdict.mustHold();
      assertThat(cluster.nodes()).noneMatch(node -> isFenced(cluster, node));
      assertEarlierCommandLineWorks(cluster);
    }
  }

  /** Stops a node with SIGTERM and starts it with the programs of another source tree. */
  private static void replace(
      Cluster cluster, Load load, NodeProcess node, @Nullable Path programs) {
    node.terminate();
    assertThat(node.exitCode()).isZero();
    load.awaitProgress(WRITES_BETWEEN);
    install(node, programs);
    node.start();
    cluster.awaitHealthy();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private static void install(NodeProcess node, @Nullable Path programs) {
    node.install(programs, programs == null ? new String[] {DELAY} : new String[0]);
  }

  private static boolean hasNewLevel(Cluster cluster) {
    return cluster.nodes().stream()
        .map(cluster::status)
        .allMatch(status -> status != null && status.getLevel() == 3);
  }

  /** Puts a key that lives for a minute. Returns the refusal; empty if there is none. */
  private String leaseRefusal(Cluster cluster) {
    List<String> command =
        List.of(Installation.launcher("kv-cli").toString(), "put", "short", "x", "--ttl", "60s");
    return run(cluster, command).err();
  }

  /**
   * The earlier program cannot read the directory any more. On an empty one it stays up and is
   * refused by the other nodes.
   */
  private static void assertEarlierNodeIsRefused(Cluster cluster, Load load, NodeProcess node) {
    node.terminate();
    assertThat(node.exitCode()).isZero();
    install(node, RELEASED);
    node.start();
    assertThat(node.exitCode()).isEqualTo(CANNOT_READ);
    node.wipe();
    node.start();
    cluster.awaitValue(
        "a refusal",
        () -> node.console().stream().anyMatch(line -> line.contains(REFUSAL)) ? true : null);
    load.awaitProgress(WRITES_BETWEEN);
    assertThat(node.isRunning()).isTrue();
    replace(cluster, load, node, null);
  }

  private static void killLeader(Cluster cluster, Load load) {
    NodeProcess leader = cluster.awaitHealthy();
    leader.kill();
    cluster.awaitLeaderOtherThan(leader);
    load.awaitProgress(WRITES_BETWEEN);
    leader.start();
    cluster.awaitHealthy();
  }

  private static String versionOf(Cluster cluster, NodeProcess node) {
    StatusResponse status = cluster.status(node);
    return status == null ? "no answer" : status.getVersion();
  }

  private static boolean isFenced(Cluster cluster, NodeProcess node) {
    StatusResponse status = cluster.status(node);
    return status == null || status.getFenced();
  }

  private void assertEarlierCommandLineWorks(Cluster cluster) {
    assertThat(earlier(cluster, "put", "upgraded", "yes").exitCode()).isZero();
    assertThat(earlier(cluster, "get", "upgraded").out()).isEqualTo("yes\n");
    assertThat(earlier(cluster, "cas", "upgraded", "no", "--if-value", "maybe").exitCode())
        .isEqualTo(1);
    assertThat(earlier(cluster, "list", "upgraded").out()).isEqualTo("upgraded\tyes\n");
    assertThat(earlier(cluster, "hash").exitCode()).isZero();
    assertThat(earlier(cluster, "del", "upgraded").exitCode()).isZero();
  }

  private Program earlier(Cluster cluster, String... words) {
    List<String> command =
        new ArrayList<>(List.of(RELEASED.resolve("bin").resolve("kv-cli").toString()));
    command.addAll(List.of(words));
    return run(cluster, command);
  }

  private Program run(Cluster cluster, List<String> command) {
    Map<String, String> environment = Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    return Program.run(directory, environment, Duration.ofSeconds(60), command);
  }

  private static String summary(List<String> versions, long start) {
    return String.format(
        Locale.ROOT,
        """
        upgrade run: 3 nodes of an earlier release replaced under load, %d s
          versions      %s
        """,
        (System.nanoTime() - start) / 1_000_000_000,
        String.join(", ", versions));
  }
}

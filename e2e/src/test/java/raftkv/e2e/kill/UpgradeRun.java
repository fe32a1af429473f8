package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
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
import raftkv.client.KvClient;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.PastClients;
import raftkv.e2e.cluster.Program;
import raftkv.ports.FormatLevel;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.state.model.KvLimits;

/**
 * Goal: a cluster can be upgraded from the newest release node by node while clients write and
 * read. No write is lost or applied twice, all replicas stay equal, and the release's {@code
 * kv-cli} works with the new nodes. Method: the nodes start from the source tree that the system
 * property {@code released} names. Each node is stopped with SIGTERM and started with the current
 * programs on the same directory. After each replacement the leader is killed once, so that nodes
 * of both versions vote and get elected. The first node is also rolled back for a while. Finally
 * two nodes join, and another node is rolled back, which works because the release has the newest
 * format level. A {@link FeatureLoad} and an {@link UpgradedArchiver} run throughout.
 *
 * <p>The release first writes {@link StoredData}, which every node must hold at the end. With the
 * system property {@code full}, it does so until its store is full and takes a backup, which the
 * current version must restore.
 */
class UpgradeRun {
  private static final Path RELEASED = Path.of(System.getProperty("released", "released"));
  private static final boolean FULL = Boolean.getBoolean("full");
  private static final int STORED_KEYS = 500;
  private static final int LARGE_VALUE_BYTES = 5_000;
  private static final int WRITES_BETWEEN = 300;

  /** The load saturates a slow machine, where a start and its replay can then take a minute. */
  private static final Duration RESTART = Duration.ofMinutes(3);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void nodesOfTheReleaseAreReplacedOneByOneUnderLoad() throws Exception {
    long start = System.nanoTime();
    try (Cluster cluster = Cluster.of(3, directory)) {
      startRelease(cluster);
      StoredData written = StoredData.write(cluster, FULL ? Integer.MAX_VALUE : STORED_KEYS);
      if (FULL) {
        assertSucceeded(earlier(cluster, "backup", "backup"));
      }
      StoredData kept = written.shrink(cluster);
      evictSessions(cluster, "before-", KvLimits.DEFAULTS.maxSessions() + 100);
      upgradeAndCheck(cluster, kept, start);
      if (FULL) {
        assertBackupHolds(written);
      }
    }
  }

  private void upgradeAndCheck(Cluster cluster, StoredData kept, long start) throws Exception {
    try (UpgradedArchiver archiver = new UpgradedArchiver(cluster, directory, RELEASED)) {
      String featureReport;
      Verdict verdict;
      try (Load load = Load.start(cluster, LARGE_VALUE_BYTES);
          FeatureLoad features = new FeatureLoad(cluster)) {
        upgrade(cluster, load, archiver);
        assertNeverFenced(cluster);
        afterUpgrade(cluster, load);
        featureReport = features.stopAndCheck();
        verdict = Verdict.of(cluster, load);
      }

      verdict.report(summary(cluster, featureReport, kept, start), "upgrade-run.txt");
      verdict.mustHold();
      assertNeverFenced(cluster);
      kept.assertIntactIn(cluster);
      assertEarlierCommandLineWorks(cluster);
      archiver.assertRestores();
    }
  }

  private void startRelease(Cluster cluster) {
    cluster.nodes().forEach(node -> node.install(RELEASED));
    cluster.startAll();
    cluster.awaitHealthy();
    awaitNewestLevel(cluster);
    if (FULL) {
      // Values are on disk, and the default quota would take too long to fill.
      assertSucceeded(earlier(cluster, "limits", "--data-quota", "100MiB"));
    }
  }

  /** Does nothing in a full store, where the sessions could take the space that the load needs. */
  private static void evictSessions(Cluster cluster, String name, int newSessions) {
    if (!FULL) {
      try (KvClient client = cluster.connect()) {
        PastClients.write(client, name, newSessions);
      }
    }
  }

  private static void acceptNewClientIds(Cluster cluster) {
    assertThat(statusOf(cluster, cluster.node(1)).getClientIdsBarred()).isFalse();
    try (KvClient client = cluster.connect()) {
      client.cluster().forgetClientIds().join();
      PastClients.write(client, "after-", 100);
      for (String id : List.of("new", "f".repeat(32))) {
        client.delete("absent", WriteOptions.DEFAULT.withId(new RequestId(id, 1), null));
      }
    }
  }

  private void assertBackupHolds(StoredData written) throws IOException {
    try (Cluster restored = Cluster.of(1, Files.createDirectory(directory.resolve("restored")))) {
      List<String> command =
          List.of(
              Installation.launcher("kv-server").toString(),
              "restore",
              "backup",
              "--uncommitted",
              "--id=1",
              "--members=1",
              "--cluster=restored",
              "--data-dir=" + restored.node(1).dataDirectory());
      assertSucceeded(run(restored, command));
      restored.startAll();
      written.assertIntactIn(restored);
    }
  }

  private static void assertSucceeded(Program program) {
    assertThat(program.exitCode()).as(program.err()).isZero();
  }

  private void upgrade(Cluster cluster, Load load, UpgradedArchiver archiver) throws Exception {
    archiver.awaitCaughtUp();
    load.awaitProgress(WRITES_BETWEEN);
    replace(cluster, load, cluster.node(1), null);
    replace(cluster, load, cluster.node(1), RELEASED);
    for (NodeProcess node : cluster.nodes()) {
      awaitNewestLevel(cluster);
      replace(cluster, load, node, null);
      evictSessions(cluster, "during-" + node.id() + "-", 200);
      killLeader(cluster, load);
    }
    awaitNewestLevel(cluster);
    archiver.upgrade();
  }

  private static void afterUpgrade(Cluster cluster, Load load) {
    if (!FULL) {
      acceptNewClientIds(cluster);
    }
    grow(cluster, load);
    replace(cluster, load, cluster.node(2), RELEASED);
    replace(cluster, load, cluster.node(2), null);
  }

  /** The founders keep their {@code --peers}, also when the verdict restarts them. */
  private static void grow(Cluster cluster, Load load) {
    cluster.join(cluster.newNode(4));
    cluster.join(cluster.newNode(5));
    cluster.awaitVoters();
    load.follow(cluster);
    load.awaitProgress(WRITES_BETWEEN);
  }

  /** Stops a node with SIGTERM and starts it with the programs of another source tree. */
  private static void replace(
      Cluster cluster, Load load, NodeProcess node, @Nullable Path programs) {
    node.terminate();
    assertThat(node.exitCode()).isZero();
    load.awaitProgress(WRITES_BETWEEN);
    node.install(programs);
    restart(cluster, node);
    load.awaitProgress(WRITES_BETWEEN);
  }

  private static void restart(Cluster cluster, NodeProcess node) {
    node.start();
    eventually(node + " ready")
        .atMost(RESTART)
        .until(() -> node.console().stream().anyMatch(line -> line.contains("ready: leader")));
    cluster.awaitHealthy();
  }

  private static void awaitNewestLevel(Cluster cluster) {
    int level = FormatLevel.NEWEST.number();
    for (NodeProcess node : cluster.nodes()) {
      cluster.awaitValue(
          "level " + level + " on " + node,
          () -> statusOf(cluster, node).getLevel() == level ? true : null);
    }
  }

  private static void killLeader(Cluster cluster, Load load) {
    NodeProcess leader = cluster.awaitHealthy();
    leader.kill();
    cluster.awaitLeaderOtherThan(leader);
    load.awaitProgress(WRITES_BETWEEN);
    restart(cluster, leader);
  }

  private static StatusResponse statusOf(Cluster cluster, NodeProcess node) {
    return cluster.awaitValue("the status of " + node, () -> cluster.status(node));
  }

  /** A fenced node repairs itself from a snapshot; then only its log shows what happened. */
  private static void assertNeverFenced(Cluster cluster) {
    for (NodeProcess node : cluster.nodes()) {
      assertThat(statusOf(cluster, node).getFenced()).isFalse();
      assertThat(node.log())
          .isNotEmpty()
          .noneMatch(line ->
              line.contains("differs from the majority") || line.contains("replicas differ"));
    }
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
    // Without a class archive, a busy machine can use up the default timeout just to connect.
    List<String> command =
        new ArrayList<>(List.of("env", "KV_TIMEOUT=50s", RELEASED + "/bin/kv-cli"));
    command.addAll(List.of(words));
    return run(cluster, command);
  }

  private Program run(Cluster cluster, List<String> command) {
    Map<String, String> environment = Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    return Program.run(directory, environment, Duration.ofSeconds(60), command);
  }

  private static String summary(Cluster cluster, String features, StoredData stored, long start) {
    List<String> versions =
        cluster.nodes().stream().map(node -> statusOf(cluster, node).getVersion()).toList();
    return String.format(
        Locale.ROOT,
        """
        upgrade run: 3 nodes of the release replaced under load, then 2 added, %d s
          versions      %s
          features      %s
          stored before %,d keys
        """,
        (System.nanoTime() - start) / 1_000_000_000,
        String.join(", ", versions),
        features,
        stored.keys());
  }
}

package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.client.KvClient;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.e2e.cluster.ClosedPort;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.PastClients;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;
import raftkv.ports.FormatLevel;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.state.model.KvLimits;

/**
 * Goal: a cluster can be upgraded from an earlier release node by node while clients write and
 * read. No write is lost or applied twice, all replicas stay equal, and the earlier {@code kv-cli}
 * works with the new nodes. Method: the nodes start from each source tree that the system property
 * {@code released} names. Each node is stopped with SIGTERM and started with the current programs
 * on the same directory. After each replacement the leader is killed once, so that nodes of both
 * releases vote and get elected. The first node is also downgraded for a while. The level stays
 * until the last node is replaced; then it rises, and the earlier program is refused. Finally two
 * nodes join. A release that has the newest level can still be rolled back to after that. If the
 * earlier release has leases, watches and transactions, a {@link FeatureLoad} uses them throughout.
 * If it has an archiver, an {@link UpgradedArchiver} runs throughout.
 *
 * <p>The release first writes {@link StoredData}, which every node must hold at the end. With the
 * system property {@code full}, it does so until its store is full and takes a backup, which the
 * current version must restore.
 *
 * <p>With the system property {@code advertise}, each founder advertises an address for clients
 * only, as behind a NAT. A closed port stands for it: nodes cannot connect there, and the clients
 * use their own endpoints. One founder also loses its disk after the joins.
 */
class UpgradeRun {
  private static final boolean FULL = Boolean.getBoolean("full");
  private static final boolean ADVERTISE = Boolean.getBoolean("advertise");
  private static final int STORED_KEYS = 500;

  /** The first release has no limit but its heap. This is about half of the test nodes' heap. */
  private static final int FULL_KEYS_AT_LEVEL_1 = 12_000;

  private static final int LARGE_VALUE_BYTES = 5_000;
  private static final int WRITES_BETWEEN = 300;

  private static final int CANNOT_READ = 13;
  private static final String REFUSAL = "install a newer version there";

  /** The level cannot rise while a node runs the earlier release, however short this delay is. */
  private static final String DELAY = "--upgrade-delay-seconds=5";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Path released;
  private @Nullable UpgradedArchiver archiver;
  private final Map<NodeProcess, ClosedPort> advertised = new HashMap<>();

  @AfterEach
  void releaseArchiverAndPorts() throws IOException {
    if (archiver != null) {
      archiver.close();
    }
    for (ClosedPort port : advertised.values()) {
      port.close();
    }
  }

  static Stream<Path> releases() {
    return Stream.of(System.getProperty("released", "released").split(File.pathSeparator, -1))
        .map(Path::of);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void nodesOfAnEarlierReleaseAreReplacedOneByOneUnderLoad(Path release) throws Exception {
    released = release;
    long start = System.nanoTime();
    try (Cluster cluster = Cluster.of(3, directory)) {
      int level = startRelease(cluster);
      StoredData written = StoredData.write(cluster, keysToStore(level));
      if (FULL) {
        backUp(cluster, level);
      }
      StoredData kept = written.shrink(cluster);
      evictSessions(cluster, level, "before-", KvLimits.DEFAULTS.maxSessions() + 100);
      String featureReport;
      Verdict verdict;
      archiver = UpgradedArchiver.start(cluster, directory, released);
      try (Load load = Load.start(cluster, "", LARGE_VALUE_BYTES);
          FeatureLoad features = level == 1 ? null : new FeatureLoad(cluster)) {
        upgrade(cluster, load, level);
        assertNeverFenced(cluster);
        afterUpgrade(cluster, load, level);
        featureReport = features == null ? "not in the earlier release" : features.stopAndCheck();
        verdict = Verdict.of(cluster, load);
      }

      verdict.report(
          summary(cluster, level, featureReport, kept, start), "upgrade-run-" + level + ".txt");
      verdict.mustHold();
      assertNeverFenced(cluster);
      kept.assertIntactIn(cluster);
      assertEarlierCommandLineWorks(cluster);
      if (archiver != null) {
        archiver.assertRestores();
      }
      if (FULL) {
        assertBackupHolds(written);
      }
    }
  }

  /** Starts the founders with the release's programs, and returns their level. */
  private int startRelease(Cluster cluster) throws IOException {
    for (NodeProcess node : cluster.nodes()) {
      if (ADVERTISE) {
        advertised.put(node, new ClosedPort());
      }
      install(node, released);
    }
    cluster.startAll();
    cluster.awaitHealthy();
    int level = initialLevel(cluster);
    if (FULL && level >= 3) {
      // Values are on disk, and the default quota would take too long to fill.
      assertSucceeded(earlier(cluster, "limits", "--data-quota", "100MiB"));
    }
    return level;
  }

  /** In a full store, or below level 5, the sessions could take the space that the load needs. */
  private static boolean hasSpaceForSessions(int level) {
    return !FULL && FormatLevel.of(level).budgetsSessions();
  }

  private static void evictSessions(Cluster cluster, int level, String name, int newSessions) {
    if (hasSpaceForSessions(level)) {
      try (KvClient client = cluster.connect()) {
        PastClients.write(client, name, newSessions);
      }
    }
  }

  private static void acceptNewClientIds(Cluster cluster, int level) {
    if (!hasSpaceForSessions(level)) {
      return;
    }
    assertThat(statusOf(cluster, cluster.node(1)).getClientIdsBarred())
        .isEqualTo(!FormatLevel.of(level).remembersEvictedIds());
    try (KvClient client = cluster.connect()) {
      client.cluster().forgetClientIds().join();
      PastClients.write(client, "after-", 100);
      for (String id : List.of("new", "f".repeat(32))) {
        client.delete("absent", WriteOptions.DEFAULT.withId(new RequestId(id, 1), null));
      }
    }
  }

  private static int keysToStore(int level) {
    if (!FULL) {
      return STORED_KEYS;
    }
    return level == 1 ? FULL_KEYS_AT_LEVEL_1 : Integer.MAX_VALUE;
  }

  /**
   * The first release has no backup command: its backup is a copy of a stopped node's directory.
   */
  private void backUp(Cluster cluster, int level) {
    if (level > 1) {
      assertSucceeded(earlier(cluster, "backup", "backup"));
      return;
    }
    NodeProcess node = cluster.awaitHealthy();
    node.terminate();
    assertThat(node.exitCode()).isZero();
    assertSucceeded(run(cluster, List.of("cp", "-R", node.dataDirectory().toString(), "backup")));
    node.start();
    cluster.awaitHealthy();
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

  private void upgrade(Cluster cluster, Load load, int level) throws Exception {
    if (archiver != null) {
      archiver.awaitCaughtUp();
    }
    load.awaitProgress(WRITES_BETWEEN);
    replace(cluster, load, cluster.node(1), null);
    replace(cluster, load, cluster.node(1), released);
    for (NodeProcess node : cluster.nodes()) {
      if (level == 1) {
        assertThat(leaseRefusal(cluster)).containsAnyOf("LEVEL_TOO_LOW", "Method not found");
      } else {
        awaitLevel(cluster, level);
      }
      replace(cluster, load, node, null);
      evictSessions(cluster, level, "during-" + node.id() + "-", 200);
      killLeader(cluster, load);
    }
    awaitLevel(cluster, FormatLevel.NEWEST.number());
    assertThat(leaseRefusal(cluster)).isEmpty();
    if (archiver != null) {
      archiver.upgrade();
    }
  }

  private void afterUpgrade(Cluster cluster, Load load, int level) {
    acceptNewClientIds(cluster, level);
    if (level < FormatLevel.NEWEST.number()) {
      assertEarlierNodeIsRefused(cluster, load, cluster.node(2));
    }
    grow(cluster, load);
    if (ADVERTISE) {
      loseDisk(cluster, load, cluster.node(1));
      assertClientsAreSentToAdvertisedAddress(cluster);
    }
    if (level == FormatLevel.NEWEST.number()) {
      replace(cluster, load, cluster.node(2), released);
      replace(cluster, load, cluster.node(2), null);
    }
  }

  private static void loseDisk(Cluster cluster, Load load, NodeProcess node) {
    node.kill();
    node.wipe();
    node.start();
    // Until the node has connected, the leader still lists it as a voter that counts.
    cluster.awaitHealthy();
    cluster.awaitVoters();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private void assertClientsAreSentToAdvertisedAddress(Cluster cluster) {
    NodeProcess founder = cluster.node(1);
    String expected = advertised.get(founder).endpoint();
    Waiting.eventually(founder + " leads at its advertised address")
        .until(
            () -> {
              cluster.makeLeader(founder);
              return statusOf(cluster, founder).getLeaderEndpoint();
            },
            expected::equals);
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
  private void replace(Cluster cluster, Load load, NodeProcess node, @Nullable Path programs) {
    node.terminate();
    assertThat(node.exitCode()).isZero();
    load.awaitProgress(WRITES_BETWEEN);
    install(node, programs);
    node.start();
    cluster.awaitHealthy();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private void install(NodeProcess node, @Nullable Path programs) {
    List<String> options = new ArrayList<>();
    if (programs == null) {
      options.add(DELAY);
    }
    if (ADVERTISE) {
      options.add("--advertise=" + advertised.get(node).endpoint());
    }
    node.install(programs, options.toArray(String[]::new));
  }

  /** The first release reports no level. A new cluster of a later one leaves level 1 at once. */
  private static int initialLevel(Cluster cluster) {
    return cluster.awaitValue(
        "the level of the release",
        () -> {
          int level = statusOf(cluster, cluster.node(1)).getLevel();
          return level == 1 ? null : Integer.valueOf(Math.max(1, level));
        });
  }

  private static void awaitLevel(Cluster cluster, int level) {
    for (NodeProcess node : cluster.nodes()) {
      cluster.awaitValue(
          "level " + level + " on " + node,
          () -> statusOf(cluster, node).getLevel() == level ? true : null);
    }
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
  private void assertEarlierNodeIsRefused(Cluster cluster, Load load, NodeProcess node) {
    node.terminate();
    assertThat(node.exitCode()).isZero();
    install(node, released);
    node.start();
    // It may first restore a large snapshot and replay the log up to the upgrade.
    cluster.awaitValue("its exit", () -> node.isRunning() ? null : true);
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

  private static StatusResponse statusOf(Cluster cluster, NodeProcess node) {
    return cluster.awaitValue("the status of " + node, () -> cluster.status(node));
  }

  /** A fenced node repairs itself from a snapshot; then only its log shows what happened. */
  private static void assertNeverFenced(Cluster cluster) {
    for (NodeProcess node : cluster.nodes()) {
      assertThat(statusOf(cluster, node).getFenced()).isFalse();
      assertThat(node.log())
          .isNotEmpty()
          .noneMatch(
              line ->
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
        new ArrayList<>(List.of("env", "KV_TIMEOUT=50s", released + "/bin/kv-cli"));
    command.addAll(List.of(words));
    return run(cluster, command);
  }

  private Program run(Cluster cluster, List<String> command) {
    Map<String, String> environment = Map.of("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    return Program.run(directory, environment, Duration.ofSeconds(60), command);
  }

  private String summary(
      Cluster cluster, int level, String features, StoredData stored, long start) {
    List<String> versions =
        cluster.nodes().stream().map(node -> statusOf(cluster, node).getVersion()).toList();
    return String.format(
        Locale.ROOT,
        """
        upgrade run: 3 nodes of an earlier release replaced under load, then 2 added, %d s
          versions      %s
          level         %d to %d
          features      %s
          archiver      %s
          stored before %,d keys
        """,
        (System.nanoTime() - start) / 1_000_000_000,
        String.join(", ", versions),
        level,
        FormatLevel.NEWEST.number(),
        features,
        archiver == null ? "not in the earlier release" : "upgraded after the nodes",
        stored.keys());
  }
}

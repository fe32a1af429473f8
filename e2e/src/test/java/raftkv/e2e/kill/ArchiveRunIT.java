package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.client.AuthCalls;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.Permission;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.RunsAlone;

/**
 * An archive that is written and copied while the leader and the archiver are killed restores to
 * what the cluster held. The reference is a read of the live cluster at each index.
 *
 * <p>The property {@code rounds} sets the number of rounds.
 */
@RunsAlone
@Tag("release")
class ArchiveRunIT {
  private static final int ROUNDS = Integer.getInteger("rounds", 1);
  private static final int INDEXES_PER_ROUND = 2;
  private static final int WRITES_BETWEEN = 100;
  private static final long SEED = Long.getLong("random.seed", 1);
  private static final Duration MAX_LOSS = Duration.ofSeconds(2);
  private static final String PASSWORD = "secret";

  private final Random random = new Random(SEED);

  /** What the live cluster held at each chosen index. */
  private final Map<Long, List<String>> states = new TreeMap<>();

  private List<String> options = List.of();
  private @Nullable Process archiver;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void copiedArchiveRestoresWhatTheClusterHeld() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
    options = new ArrayList<>(Cluster.PATIENT_ELECTIONS);
    options.add("--cluster-secret-file=" + secret);
    Path copy = directory.resolve("copy");
    try (Cluster cluster =
            Cluster.started(Files.createDirectory(directory.resolve("old")), options);
        KvClient root = enableAuthentication(cluster);
        ArchiveLoad load = new ArchiveLoad(connect(cluster, "app", PASSWORD), SEED);
        ArchiveCopier copier = new ArchiveCopier(Files.createDirectory(archive()), copy)) {
      startArchiver(cluster);
      awaitArchived(root, 1);
      for (int round = 1; round <= ROUNDS; round++) {
        runRound(round, cluster, root, load);
      }
      int archivedCount = load.acknowledged();
      awaitArchived(root, load.lastIndex());
      int passes = copier.finish();
      writeBeyondMaxLoss(load);
      long destroyedNanos = destroy(cluster, load);
      System.out.printf(
          Locale.ROOT,
          "archive run: seed %d, %d kills each of the leader and the archiver, %,d counter writes,"
              + " %,d other changes, %d copies with %s%n",
          SEED,
          ROUNDS,
          load.acknowledged(),
          load.changes(),
          passes,
          ArchiveCopier.HAS_RCLONE ? "rclone" : "Java");
      assertThat(states).hasSize(ROUNDS * INDEXES_PER_ROUND);
      for (long index : states.keySet()) {
        restore(copy, index, client -> assertHolds(client, index));
      }
      restore(archive(), 0, client -> assertLoss(client, load, archivedCount, destroyedNanos));
    }
  }

  private Path archive() {
    return directory.resolve("archive");
  }

  private static KvClient connect(Cluster cluster, String user, String password) {
    return KvClient.builder(cluster.config(cluster.endpoints()).withTimeout(PATIENCE))
        .credentials(user, password)
        .connect();
  }

  private static KvClient enableAuthentication(Cluster cluster) {
    try (KvClient client = cluster.connect(PATIENCE)) {
      AuthCalls auth = client.auth();
      List.of("root", "app", "visitor").forEach(user -> auth.addUser(user, PASSWORD).join());
      auth.addRole("app").join();
      auth.grantPermission("app", Permission.of(Permission.Access.READWRITE, KeyRange.all()))
          .join();
      auth.grantRole("app", "app").join();
      auth.grantRole("visitor", "app").join();
      auth.grantRole("root", "root").join();
      auth.enable().join();
    }
    cluster.useRoot(PASSWORD);
    return connect(cluster, "root", PASSWORD);
  }

  private void startArchiver(Cluster cluster) throws IOException {
    ProcessBuilder builder =
        CleanEnvironment.process(
            Installation.launcher("kv-cli").toString(),
            "backup",
            "--follow",
            archive().toString(),
            "--base-every=30s",
            "--keep=1000");
    builder.environment().put("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    builder.environment().putAll(Map.of("KV_USER", "root", "KV_PASSWORD", PASSWORD));
    builder.redirectOutput(
        ProcessBuilder.Redirect.appendTo(directory.resolve("archiver.log").toFile()));
    archiver = builder.redirectErrorStream(true).start();
  }

  @AfterEach
  void killArchiver() throws InterruptedException {
    if (archiver != null) {
      archiver.destroyForcibly().waitFor();
    }
  }

  /** Waits until the cluster's health says that the archive has the index. */
  private static void awaitArchived(KvClient root, long index) {
    eventually("index " + index + " in the archive")
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .until(() ->
            root.cluster().status(0, PATIENCE).join().getBackups().getArchiveIndex() >= index);
  }

  /** Kills the leader and the archiver, in some rounds at once, and records states in between. */
  private void runRound(int round, Cluster cluster, KvClient root, ArchiveLoad load)
      throws Exception {
    long first = root.put("round", Integer.toString(round)).modIndex();
    load.awaitProgress(WRITES_BETWEEN);
    NodeProcess leader = cluster.awaitLeader();
    leader.kill();
    if (round % 2 == 0) {
      load.awaitProgress(1 + random.nextInt(WRITES_BETWEEN));
    }
    assertThat(Objects.requireNonNull(archiver).isAlive()).as("the archiver runs").isTrue();
    killArchiver();
    load.awaitProgress(WRITES_BETWEEN);
    startArchiver(cluster);
    leader.start();
    eventually("a new password")
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .untilAsserted(() -> root.auth().changePassword("visitor", PASSWORD + round).join());
    long last = root.put("round", "done").modIndex();
    random
        .longs(first, last)
        .distinct()
        .limit(INDEXES_PER_ROUND)
        .forEach(index -> states.put(index, read(root, ReadMode.LINEARIZABLE.at(index))));
    cluster.awaitHealthy();
    load.awaitProgress(1);
    awaitArchived(root, first);
  }

  /** Every key with its value's hash, indexes, version and lease. */
  private static List<String> read(KvClient client, ReadMode mode) {
    List<String> state = new ArrayList<>();
    PageRequest request = PageRequest.of(KeyRange.all());
    ListPage page;
    do {
      page = client.list(request, mode);
      for (KvEntry entry : page.entries()) {
        Object hash = Hashing.sha256().hashBytes(entry.value().toBytes());
        state.add(
            entry.key()
                + List.of(
                    hash, entry.createIndex(), entry.modIndex(), entry.version(), entry.leaseId()));
      }
      request = request.after(page);
    } while (!page.nextPageToken().isEmpty());
    return state;
  }

  /** After a shorter load, even an archiver that saves nothing more would stay within the bound. */
  private static void writeBeyondMaxLoss(ArchiveLoad load) {
    long endNanos = System.nanoTime() + 2 * MAX_LOSS.toNanos();
    while (load.ackNanos(load.acknowledged()) - endNanos < 0) {
      load.awaitProgress(WRITES_BETWEEN);
    }
  }

  /** Kills all nodes under load, then stops the archiver. Returns the time of the last write. */
  private long destroy(Cluster cluster, ArchiveLoad load) throws InterruptedException {
    cluster
        .nodes()
        .forEach(node -> ProcessHandle.of(node.pid()).ifPresent(ProcessHandle::destroyForcibly));
    long nanos = System.nanoTime();
    cluster.nodes().forEach(NodeProcess::exitCode);
    load.close();
    // On a machine of its own, the archiver would go on to save what it has received.
    Objects.requireNonNull(archiver).destroy();
    assertThat(archiver.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(archiver.exitValue()).isZero();
    return nanos;
  }

  /** Restores a single node up to an index, or to the end for 0, and lets root check it. */
  private void restore(Path source, long index, Consumer<KvClient> check) throws IOException {
    try (Cluster restored =
        Cluster.of(1, Files.createDirectory(directory.resolve("at" + index)), options)) {
      List<String> command = new ArrayList<>();
      command.addAll(
          List.of(Installation.launcher("kv-server").toString(), "restore", source.toString()));
      command.addAll(List.of("--keep-leases", "--id=1", "--members=1", "--cluster=restored"));
      command.add("--data-dir=" + restored.node(1).dataDirectory());
      command.addAll(index == 0 ? List.of() : List.of("--until=" + index));
      Program program = Program.run(directory, Map.of("KV_HEAP", "256m"), PATIENCE, command);
      assertThat(program.exitCode()).as(program.err()).isZero();
      restored.startAll();
      restored.node(1).awaitLine(" ready: ");
      try (KvClient root = connect(restored, "root", PASSWORD);
          KvClient revoked = connect(restored, "visitor", PASSWORD);
          KvClient current = connect(restored, "visitor", PASSWORD + ROUNDS)) {
        check.accept(root);
        assertThat(current.get(ArchiveLoad.COUNTER).entry()).isNotNull();
        assertThatThrownBy(() -> revoked.get(ArchiveLoad.COUNTER))
            .isInstanceOf(KvException.class)
            .hasMessageContaining("password");
      }
    }
  }

  /** Keys that live for two seconds may have expired since the restored node started. */
  private void assertHolds(KvClient restored, long index) {
    List<String> expected = Objects.requireNonNull(states.get(index));
    List<String> found = read(restored, ReadMode.LINEARIZABLE);
    assertThat(found).as("the state at %d", index).isSubsetOf(expected);
    assertThat(found)
        .as("the state at %d", index)
        .containsAll(
            expected.stream().filter(key -> !key.startsWith(ArchiveLoad.EXPIRING)).toList());
    System.out.println("  index " + index + ": equal, " + found.size() + " keys");
  }

  private static void assertLoss(
      KvClient restored, ArchiveLoad load, int archivedCount, long destroyedNanos) {
    KvEntry counter = Objects.requireNonNull(restored.get(ArchiveLoad.COUNTER).entry());
    int count = Integer.parseInt(counter.value().toText());
    // The write in flight may be archived, although it was never acknowledged.
    assertThat(count).isBetween(archivedCount, load.acknowledged() + 1);
    assertThat(counter.version()).isEqualTo(count);
    int lost = Math.max(0, load.acknowledged() - count);
    Duration loss =
        Duration.ofNanos(lost == 0 ? 0 : Math.max(0, destroyedNanos - load.ackNanos(count + 1)));
    System.out.println(
        "  all nodes killed: "
            + lost
            + " acknowledged counter writes lost, of the last "
            + loss.toMillis()
            + " ms");
    assertThat(loss).isLessThanOrEqualTo(MAX_LOSS);
  }
}

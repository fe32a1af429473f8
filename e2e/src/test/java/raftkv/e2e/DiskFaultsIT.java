package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Rights;
import raftkv.e2e.cluster.RunsAlone;
import raftkv.e2e.cluster.SmallDisk;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: disk faults never lose an acknowledged write and rarely interrupt the service. Method: each
 * node has its own small file system, which is filled, frozen or made to fail.
 */
@Tag("long")
class DiskFaultsIT {
  private static final int WRITE_FAILED = 15;
  private static final int DISK_MEGABYTES = 128;

  /** Less than the size of a log segment. */
  private static final int NEARLY_FULL_MEGABYTES = 10;

  private static final Pattern TELLING =
      Pattern.compile(
          "^\\d{4}-.* (WARN|ERROR|FATAL) .*|^\\d{4}-.*(elected leader|stepping down|handing)");

  private static final int MOST_LINES = 6;
  private static final String VALUE = "v".repeat(200_000);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<SmallDisk> disks = new ArrayList<>();
  private Cluster cluster;
  private KvClient client;

  @BeforeEach
  void mount() {
    String missing = SmallDisk.missing(directory);
    assumeTrue(missing == null, missing);
    cluster = Cluster.of(3, directory);
    client = cluster.connect();
  }

  @AfterEach
  void unmount() {
    disks.forEach(SmallDisk::maybeThaw);
    if (cluster != null) {
      client.close();
      cluster.close();
    }
    disks.forEach(SmallDisk::close);
  }

  @Test
  void fullDisksRefuseWritesUntilSpaceIsFree() {
    Certificates certificates = Certificates.in(directory);
    cluster.nodes().forEach(certificates::install);
    cluster.useTls(certificates.client("client-web"));
    client.close();
    client = cluster.connect(PATIENCE);
    startOnSeparateDisks();
    client.put("first", "1");
    NodeProcess old = cluster.awaitLeader();
    Instant began = Instant.now();
    disk(old).fillTo(NEARLY_FULL_MEGABYTES);

    putUntil(() -> condition(old).equals("disk full"));
    NodeProcess leader = cluster.awaitLeaderOtherThan(old);
    client.put("second", "2");
    old.awaitLog("disk is full");

    cluster.without(old).forEach(node -> disk(node).fillTo(NEARLY_FULL_MEGABYTES));
    KvException refused = putUntilRefused();
    assertThat(refused.reason()).isEqualTo("DISK_FULL");
    assertThat(refused.outcome().toString()).isEqualTo("NOT_APPLIED");
    Rights.assertTheyHold(cluster, certificates, "DISK_FULL");
    assertThat(client.get("second").found()).isTrue();
    assertThat(client.delete("first").found()).isTrue();
    assertHealthIsWrittenOnFullDisk(old);

    disks.forEach(SmallDisk::makeRoom);
    eventually("service without a restart")
        .ignoreExceptionsInstanceOf(KvException.class)
        .untilAsserted(() -> client.put("third", "3"));
    assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
    assertThat(leader.isRunning()).isTrue();
    printLogs("a full disk, then three", began);
  }

  /**
   * Safety rule 7.4: a leader whose disk hangs still sends heartbeats, so it must hand leadership
   * over.
   */
  @RunsAlone
  @Test
  void leaderWithHungDiskIsReplacedWithinTwoSeconds() {
    startOnSeparateDisks();
    client.put("a", "1");
    NodeProcess old = cluster.awaitLeader();
    Instant began = Instant.now();
    disk(old).freeze();

    client.put("b", "2");
    NodeProcess leader = cluster.awaitLeaderOtherThan(old);
    long millis = Duration.between(began, Instant.now()).toMillis();

    assertThat(millis).as("time until the leader of the hung disk is replaced").isLessThan(2_000);
    eventually("the status names the hung disk").until(() -> condition(old).equals("disk hangs"));
    client.put("c", "3");
    disk(old).thaw();
    eventually("the old leader has recovered").until(() -> condition(old).isEmpty());
    old.awaitLog("disk hangs");
    assertThat(leader.isRunning()).isTrue();
    printLogs("a disk that hangs (fsfreeze)", began);
  }

  /**
   * Safety rule 6.10: a failed sync is not repeated. Acknowledged writes are still there after a
   * restart.
   */
  @Test
  void failedSyncEndsTheNodeWithItsExitCode() {
    startOnSeparateDisks();
    client.put("a", "1");
    NodeProcess old = cluster.awaitLeader();
    // Makes the write fail first, unless the preallocation's last directory fsync is in flight.
    eventually("both spare segments are prepared")
        .until(() -> Files.exists(old.dataDirectory().resolve("segment-0000000003.wal")));
    Instant began = Instant.now();
    disk(old).abort();

    client.put("b", "2");

    assertThat(old.exitCode()).isEqualTo(WRITE_FAILED);
    assertThat(Duration.between(began, Instant.now())).isLessThan(Duration.ofSeconds(20));
    assertThat(String.join("\n", old.console()))
        .containsPattern("(fsync|write|preallocation) of .* failed: ");
    cluster.awaitLeaderOtherThan(old);
    assertThat(client.get("a").found()).isTrue();
    assertThat(client.get("b").found()).isTrue();
    printLogs("a file system that turns read-only", began);
  }

  /** An operator who stops a node with a failed disk must learn about the failure. */
  @Test
  void nodeStoppedOnFailedDiskReportsTheFailure() {
    startOnSeparateDisks();
    client.put("a", "1");
    NodeProcess old = cluster.awaitLeader();
    disk(old).abort();

    old.terminate();

    assertThat(old.exitCode()).isEqualTo(WRITE_FAILED);
    assertThat(String.join("\n", old.console())).contains("kv-server: ").contains("failed: ");
    cluster.awaitLeaderOtherThan(old);
    assertThat(client.get("a").found()).isTrue();
  }

  /**
   * The disk's image is a sparse file in a full file system, so that writes fail although the disk
   * shows free space. The kernel may report that as a lack of space, until the next commit of the
   * journal fails, some seconds later.
   */
  @Test
  void failingDiskEndsTheNodeAndLosesNothing() {
    NodeProcess node = cluster.node(1);
    int imageMegabytes = 256;
    SmallDisk memory = SmallDisk.tmpfs(directory.resolve("memory"), imageMegabytes + 1);
    SmallDisk failing =
        SmallDisk.ext4(memory.mountPoint().resolve("img"), node.dataDirectory(), imageMegabytes);
    disks.addAll(List.of(failing, memory));
    cluster.startAll();
    cluster.awaitHealthy();
    client.put("a", "1");
    Instant began = Instant.now();
    memory.fillTo(0);

    putUntil(() -> !node.isRunning() || condition(node).equals("disk full"));

    assertThat(node.exitCode()).isEqualTo(WRITE_FAILED);
    printLogs("a disk that fails", began);
    memory.makeRoom();
    failing.remount();
    node.start();
    cluster.awaitHealthy();
    long index = client.put("z", "1").modIndex();
    assertThat(cluster.hashAt(node, index)).isEqualTo(cluster.hashAt(cluster.node(2), index));
  }

  /**
   * Waits for two changes of the health file, because the first may have been written before the
   * disk was full.
   */
  private void assertHealthIsWrittenOnFullDisk(NodeProcess node) {
    disk(node).fill();
    for (int i = 0; i < 2; i++) {
      String before = health(node);
      eventually("the health file is written on a full disk")
          .until(() -> !health(node).equals(before));
    }
    List<String> command =
        List.of(
            Installation.launcher("kv-server").toString(),
            "health",
            "--data-dir",
            node.dataDirectory().toString());
    Program said = Program.run(directory, Map.of(), Duration.ofSeconds(20), command);
    assertThat(said.out()).as("%s", said).isEqualTo("serving: disk full\n");
  }

  private static String health(NodeProcess node) {
    try {
      return Files.readString(node.dataDirectory().resolve("health"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Prints the log lines of all nodes since the start of a fault. */
  private void printLogs(String fault, Instant began) {
    System.out.println("disk fault: " + fault);
    for (NodeProcess node : cluster.nodes()) {
      node.console().stream()
          .filter(line -> TELLING.matcher(line).find())
          .filter(line -> timeOf(line).isAfter(began))
          .limit(MOST_LINES)
          .forEach(line ->
              System.out.printf(
                  Locale.ROOT,
                  "  %+6d ms  %s %s%n",
                  Duration.between(began, timeOf(line)).toMillis(),
                  node,
                  line.substring(line.indexOf(' '))));
    }
  }

  private static Instant timeOf(String line) {
    return Instant.parse(line.substring(0, line.indexOf(' ')));
  }

  private void startOnSeparateDisks() {
    for (NodeProcess node : cluster.nodes()) {
      disks.add(
          SmallDisk.ext4(
              directory.resolve("disk" + node.id()), node.dataDirectory(), DISK_MEGABYTES));
    }
    cluster.startAll();
    cluster.awaitHealthy();
  }

  private SmallDisk disk(NodeProcess node) {
    return disks.get(node.id() - 1);
  }

  private String condition(NodeProcess node) {
    StatusResponse status = cluster.status(node);
    return status == null ? "no answer" : status.getCondition();
  }

  /** Writes until the condition holds. Every write must succeed. */
  private void putUntil(BooleanSupplier holds) {
    for (int i = 0; i < 1_000; i++) {
      if (holds.getAsBoolean()) {
        return;
      }
      client.put("k" + i % 10, VALUE + i);
    }
    throw new AssertionError("not within 200 MB");
  }

  private KvException putUntilRefused() {
    for (int i = 0; i < 1_000; i++) {
      String value = VALUE + i;
      KvException refused = catchThrowableOfType(KvException.class, () -> client.put("k", value));
      if (refused != null) {
        return refused;
      }
    }
    throw new AssertionError("not within 200 MB");
  }
}

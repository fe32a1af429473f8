package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.archive.Archive;
import raftkv.archive.Problem;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.SmallDisk;

/** {@code kv-cli backup --follow} as a process: signals, its lock, and a full disk. */
@Tag("long")
@Timeout(300)
class FollowIT {
  @TempDir static Path shared;
  private static Cluster cluster;
  private static KvClient client;

  @TempDir Path directory;
  private final List<Process> archivers = new ArrayList<>();

  @BeforeAll
  static void startNode() {
    cluster = Cluster.of(1, shared);
    cluster.startAll();
    cluster.awaitHealthy();
    client = cluster.connect(Duration.ofMinutes(1));
  }

  @AfterAll
  static void stopNode() {
    client.close();
    cluster.close();
  }

  @AfterEach
  void killArchivers() {
    archivers.forEach(process -> process.destroyForcibly().onExit().join());
  }

  private Process follow(Path archive) throws IOException {
    String cli = Installation.launcher("kv-cli").toString();
    Process process =
        CleanEnvironment.process(
                cli,
                "backup",
                "--follow",
                archive.toString(),
                "--endpoints",
                cluster.endpoints().get(0))
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(directory.resolve("log").toFile()))
            .start();
    archivers.add(process);
    return process;
  }

  private void awaitLog(String text) {
    eventually(text).until(() -> Files.readString(directory.resolve("log")).contains(text));
  }

  private static Archive awaitIndex(Path archive, long index) {
    return eventually("index " + index + " is restorable")
        .until(() -> Archive.verify(archive, bytes -> {}), found -> found.endIndex() >= index);
  }

  private static long put(int bytes) {
    return client.put("key", "v".repeat(bytes)).modIndex();
  }

  @Test
  void resumesAfterAKillAndStopsOnASignal() throws Exception {
    Path archive = directory.resolve("archive");
    Process first = follow(archive);
    awaitLog("wrote base-");
    awaitIndex(archive, put(1 << 20));
    assertThat(CliSession.at(cluster.endpoints()).fail(3, "backup --follow " + archive))
        .contains("another archiver is using this directory");

    first.destroyForcibly().waitFor();
    long missed = put(1 << 20);
    Process second = follow(archive);
    Archive resumed = awaitIndex(archive, missed);
    second.destroy();

    assertThat(second.waitFor()).isZero();
    awaitLog("stopped at index");
    assertThat(resumed.chains()).hasSize(1);
    assertThat(resumed.problems()).allMatch(problem -> problem.kind() == Problem.Kind.NOTE);
  }

  @Test
  void aFullDiskStopsOnlyTheArchiveAndOnlyUntilThereIsSpace() throws Exception {
    assumeTrue(SmallDisk.missing(directory) == null, "needs to mount a file system");
    try (SmallDisk disk = SmallDisk.tmpfs(directory.resolve("disk"), 16)) {
      Path archive = disk.mountPoint().resolve("archive");
      follow(archive);
      awaitLog("wrote base-");

      disk.fill();
      put(100_000);
      awaitLog("cannot write to " + archive);
      long meanwhile = put(100_000);
      disk.makeRoom();

      assertThat(awaitIndex(archive, meanwhile).ranges()).hasSize(1);
      awaitLog("works again");
    }
  }
}

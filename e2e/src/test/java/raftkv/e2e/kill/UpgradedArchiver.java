package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import raftkv.cli.CleanEnvironment;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * The archiver of an {@link UpgradeRun}. The release's program begins the archive and follows the
 * nodes through their upgrade. Then the current program continues the same archive.
 */
final class UpgradedArchiver implements AutoCloseable {
  private final Cluster cluster;
  private final Path directory;
  private Process process;

  /** Starts the release's archiver in the directory. */
  UpgradedArchiver(Cluster cluster, Path directory, Path release) throws IOException {
    this.cluster = cluster;
    this.directory = directory;
    this.process = launch(release.resolve("bin/kv-cli"));
  }

  private Process launch(Path program) throws IOException {
    ProcessBuilder builder =
        CleanEnvironment.process(program.toString(), "backup", "--follow", "archive")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log().toFile()));
    builder.environment().put("KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    return builder.start();
  }

  private Path log() {
    return directory.resolve("archiver.log");
  }

  /** Waits until the archive has all that the cluster has applied by now. */
  void awaitCaughtUp() {
    NodeProcess leader = cluster.awaitLeader();
    long index = cluster.awaitValue("a status", () -> cluster.status(leader)).getAppliedIndex();
    cluster.awaitValue(
        "index " + index + " in the archive; see " + log(),
        () -> {
          StatusResponse status = cluster.status(leader);
          return (status != null && status.getBackups().getArchiveIndex() >= index) ? true : null;
        });
  }

  /** Replaces the release's program by the current one. */
  void upgrade() throws IOException, InterruptedException {
    stop();
    process = launch(Installation.launcher("kv-cli"));
  }

  private void stop() throws IOException, InterruptedException {
    awaitCaughtUp();
    process.destroy();
    assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    assertThat(process.exitValue()).as(Files.readString(log())).isZero();
  }

  /**
   * Stops the archiver, and compares a restore with the cluster, to which nobody may write any
   * more. The archive must have no second base, so that the restore replays the whole upgrade.
   */
  void assertRestores() throws IOException, InterruptedException {
    stop();
    assertThat(runTool("verify", "archive")).contains(" bases=1 ");
    try (Cluster restored = Cluster.of(1, Files.createDirectory(directory.resolve("replayed")))) {
      String target = "--data-dir=" + restored.node(1).dataDirectory();
      runTool("restore", "archive", "--id=1", "--members=1", "--cluster=replayed", target);
      restored.startAll();
      restored.awaitHealthy();
      assertThat(keysWithoutLease(restored)).isNotEmpty().isEqualTo(keysWithoutLease(cluster));
    }
  }

  private String runTool(String... words) {
    List<String> command = new ArrayList<>(List.of(Installation.launcher("kv-server").toString()));
    command.addAll(List.of(words));
    Program tool = Program.run(directory, Map.of(), PATIENCE, command);
    assertThat(tool.exitCode()).as(tool.out() + tool.err()).isZero();
    return tool.out();
  }

  private static List<String> keysWithoutLease(Cluster cluster) {
    List<String> keys = new ArrayList<>();
    try (KvClient client = cluster.connect(PATIENCE)) {
      PageRequest request = PageRequest.of(KeyRange.all());
      ListPage page;
      do {
        page = client.list(request, ReadMode.LINEARIZABLE);
        for (KvEntry entry : page.entries()) {
          if (entry.leaseId() == 0) {
            int hash = Arrays.hashCode(entry.value().toBytes());
            keys.add(entry.key() + List.of(hash, entry.modIndex(), entry.version()));
          }
        }
        request = request.after(page);
      } while (!page.nextPageToken().isEmpty());
    }
    return keys;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}

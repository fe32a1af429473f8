package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;

/** Goal: after a member was rolled back, the only copy of acknowledged writes can be restored. */
@Tag("long")
@Tag("release")
class ForkIT {
  private static final int FORKED = 17;
  private static final int ONLY_WRITES = 50;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /**
   * With an election before the acknowledged writes, both sides of the fork usually have the same
   * term. The others then keep their log, so that the keeper is fenced; otherwise they drop it.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theNodeWithTheOnlyCopyStaysStoppedAndCanBeRestored(boolean electsFirst) throws IOException {
    NodeProcess keeper;
    try (Cluster cluster =
        Cluster.started(
            Files.createDirectory(directory.resolve("old")),
            electsFirst ? List.of() : List.of("--retained-log-bytes", "0"))) {
      keeper = fork(cluster, electsFirst);
      write(cluster, "later", 3 * ONLY_WRITES);
      for (int i = 0; i < 2 && !electsFirst; i++) {
        write(cluster, "checkpointed", 1);
        cluster.without(keeper).forEach(ForkIT::checkpoint);
      }

      keeper.start();
      assertThat(keeper.exitCode()).isEqualTo(FORKED);
      keeper.awaitLine("the cluster's history has forked", "Members were rolled back");
      Map<String, ByteBuffer> stopped = files(keeper);
      keeper.start();
      assertThat(keeper.exitCode()).isEqualTo(FORKED);
      assertThat(files(keeper).equals(stopped)).as("a restart changes no data").isTrue();
      for (NodeProcess other : cluster.without(keeper)) {
        assertThat(other.log()).noneMatch(line -> line.contains("has lost entries"));
      }
    }
    assertRestores(keeper.dataDirectory());
  }

  /** Returns the node that has the only copy, which is down. */
  private NodeProcess fork(Cluster cluster, boolean electsFirst) throws IOException {
    NodeProcess keeper = cluster.awaitLeader();
    NodeProcess absent = cluster.without(keeper).get(0);
    NodeProcess reverted = cluster.without(keeper).get(1);
    absent.kill();
    Path oldCopy = Files.createDirectory(directory.resolve("vm-snapshot"));
    reverted.pause();
    copy(reverted.dataDirectory(), oldCopy);
    reverted.resume();
    if (electsFirst) {
      keeper.kill();
      keeper.start();
    }
    write(cluster, "only", ONLY_WRITES);
    keeper.kill();
    reverted.kill();
    reverted.wipe();
    copy(oldCopy, Files.createDirectories(reverted.dataDirectory()));
    reverted.start();
    absent.start();
    return keeper;
  }

  private void assertRestores(Path source) throws IOException {
    assertThat(run("verify", source.toString()).out()).contains("has found a fork");
    try (Cluster restored = Cluster.of(1, Files.createDirectory(directory.resolve("new")))) {
      Program restore =
          run(
              "restore",
              source.toString(),
              "--uncommitted",
              "--id=1",
              "--members=1",
              "--cluster=new",
              "--data-dir=" + restored.node(1).dataDirectory());
      assertThat(restore.exitCode()).as(restore.err()).isZero();
      restored.startAll();
      try (KvClient client = restored.connect(PATIENCE)) {
        for (int i = 0; i < ONLY_WRITES; i++) {
          assertThat(client.get("only" + i).entry()).as("only%d", i).isNotNull();
        }
      }
    }
  }

  private static void write(Cluster cluster, String prefix, int count) {
    cluster.awaitLeader();
    try (KvClient client = cluster.connect(PATIENCE)) {
      for (int i = 0; i < count; i++) {
        client.put(prefix + i, "value");
      }
    }
  }

  private static void checkpoint(NodeProcess node) {
    try (KvClient client = Cluster.connectTo(node)) {
      client.cluster().snapshot(0, PATIENCE).join();
    }
  }

  private Program run(String... words) {
    Stream<String> launcher = Stream.of(Installation.launcher("kv-server").toString());
    return Program.run(
        directory, Map.of(), PATIENCE, Stream.concat(launcher, Stream.of(words)).toList());
  }

  private static void copy(Path from, Path to) throws IOException {
    for (Path file : list(from)) {
      Files.copy(file, to.resolve(file.getFileName()));
    }
  }

  /** All files but the program's log and its health. */
  private static Map<String, ByteBuffer> files(NodeProcess node) throws IOException {
    Map<String, ByteBuffer> contents = new TreeMap<>();
    for (Path file : list(node.dataDirectory())) {
      contents.put(String.valueOf(file.getFileName()), ByteBuffer.wrap(Files.readAllBytes(file)));
    }
    contents.keySet().removeAll(List.of("node.log", "health"));
    return contents;
  }

  private static List<Path> list(Path parent) throws IOException {
    try (Stream<Path> files = Files.list(parent)) {
      return files.toList();
    }
  }
}

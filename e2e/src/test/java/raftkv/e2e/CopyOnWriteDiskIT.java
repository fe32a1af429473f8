package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.SmallDisk;
import raftkv.e2e.cluster.SmallDisk.FileSystem;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: a node survives a full disk on a file system where overwriting needs free space. Method:
 * one node runs on btrfs, another on XFS with files that share their blocks with a copy. The disk
 * is filled to the last byte, so that the next write into a preallocated segment fails.
 */
@Tag("long")
@Tag("release")
class CopyOnWriteDiskIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @ParameterizedTest
  @EnumSource(
      value = FileSystem.class,
      names = {"BTRFS", "XFS"})
  void fullDiskRefusesWritesUntilSpaceIsFree(FileSystem fileSystem) throws IOException {
    String missing = SmallDisk.missing(directory, fileSystem);
    assumeTrue(missing == null, missing);
    try (Cluster cluster = Cluster.of(1, directory);
        SmallDisk disk =
            SmallDisk.create(
                fileSystem,
                directory.resolve("disk"),
                cluster.node(1).dataDirectory(),
                fileSystem.leastMegabytes())) {
      NodeProcess node = cluster.node(1);
      cluster.startAll();
      cluster.awaitHealthy();
      try (KvClient client = cluster.connect()) {
        client.put("first", "1");
        shareBlocks(node.dataDirectory(), fileSystem);
        disk.fill();

        assertThatWritesAreRefused(cluster, client);
        disk.makeRoom();
        eventually("service without a restart")
            .ignoreExceptionsInstanceOf(KvException.class)
            .untilAsserted(() -> client.put("fourth", "4"));
        node.kill();
        node.start();
        cluster.awaitHealthy();

        assertThat(client.get("first").found()).isTrue();
        assertThat(client.get("fourth").found()).isTrue();
        assertThat(client.get("third").found()).isFalse();
      }
    }
  }

  private static void assertThatWritesAreRefused(Cluster cluster, KvClient client) {
    NodeProcess node = cluster.node(1);
    // The file system allocates space in larger pieces, so the first writes may still succeed.
    // Deletes reach the disk even if the node has already measured that it is full.
    KvException undecided =
        catchThrowableOfType(
            KvException.class,
            () -> {
              for (int i = 0; i < 1_000; i++) {
                client.delete("2".repeat(4_000));
              }
            });
    assertThat(undecided).as("a write into the preallocated segment fails").isNotNull();
    KvException refused = catchThrowableOfType(KvException.class, () -> client.put("third", "3"));
    assertThat(refused.reason()).isEqualTo("DISK_FULL");
    assertThat(refused.outcome().toString()).isEqualTo("NOT_APPLIED");
    assertThat(node.isRunning()).isTrue();
    assertThat(client.get("first").found()).isTrue();
    eventually("the status names the full disk")
        .untilAsserted(() -> {
          StatusResponse status = cluster.status(node);
          assertThat(status).isNotNull();
          assertThat(status.getCondition()).isEqualTo("disk full");
        });
    node.awaitLine("No space left on device");
  }

  /**
   * Copies the log as a backup would, so that files share their blocks. The next write to each
   * block needs a new one.
   */
  private void shareBlocks(Path data, FileSystem fileSystem) throws IOException {
    if (fileSystem != FileSystem.XFS) {
      return;
    }
    Path copy = Files.createDirectory(data.resolve("backup"));
    List<String> command = new ArrayList<>(List.of("cp", "--reflink=always"));
    try (Stream<Path> files = Files.list(data)) {
      files.map(Path::toString).filter(name -> name.endsWith(".wal")).forEach(command::add);
    }
    command.add(copy.toString());
    Program program = Program.run(directory, Map.of(), Duration.ofSeconds(30), command);
    assertThat(program.exitCode()).as(program.err()).isZero();
  }
}

package raftkv.e2e;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** Real nodes repair damaged and missing value files from each other (ADR 60). */
@Tag("long")
class ValueRepairIT {
  private static final int VALUES = 60;

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void flippedByteAndDeletedFileAreRepairedDurably() throws IOException {
    damageAndRepair(ValueRepairIT::assertServesAllValues);
  }

  /** The scrub begins only a minute after the start. */
  @Tag("release")
  @Test
  void theScrubFindsThemWithoutAnyRead() throws IOException {
    damageAndRepair(node -> {});
  }

  private void damageAndRepair(Consumer<NodeProcess> read) throws IOException {
    List<String> options = new ArrayList<>(Cluster.PATIENT_ELECTIONS);
    options.addAll(List.of("--snapshot-log-bytes", "4000000", "--retained-log-bytes", "100000"));
    try (Cluster cluster = Cluster.started(directory, options)) {
      try (KvClient client =
          KvClient.connect(cluster.config(cluster.endpoints()).withTimeout(TIMEOUT))) {
        for (int i = 0; i < VALUES; i++) {
          client.put(key(i), value(i));
        }
      }
      Path flipped = cluster.awaitValue("a value file", () -> firstLargeFile(cluster.node(1)));
      Path deleted = cluster.awaitValue("a value file", () -> firstLargeFile(cluster.node(2)));

      flipByte(flipped);
      cluster.node(2).kill();
      Files.delete(deleted);
      cluster.node(2).start();
      cluster.without(cluster.node(3)).forEach(read);

      for (NodeProcess node : cluster.without(cluster.node(3))) {
        await("repair of " + node).atMost(TIMEOUT).until(() -> hasStoredRepairs(node));
        assertThat(node.log()).noneMatch(line -> line.contains("a snapshot arrives"));
      }
      cluster.nodes().forEach(NodeProcess::kill);
      cluster.without(cluster.node(3)).forEach(NodeProcess::start);
      cluster.awaitLeader();
      cluster.without(cluster.node(3)).forEach(ValueRepairIT::assertServesAllValues);
    }
  }

  private static boolean hasStoredRepairs(NodeProcess node) {
    return node.log().stream()
        .dropWhile(line -> !line.contains("no damaged values are left"))
        .anyMatch(line -> line.contains("snapshot taken"));
  }

  private static void assertServesAllValues(NodeProcess node) {
    try (KvClient client =
        KvClient.connect(ClientConfig.of(List.of(node.endpoint())).withTimeout(TIMEOUT))) {
      for (int i = 0; i < VALUES; i++) {
        String stored = requireNonNull(client.get(key(i)).entry()).value().toText();
        assertThat(stored.equals(value(i))).as("%s on %s", key(i), node).isTrue();
      }
    }
  }

  private static @Nullable Path firstLargeFile(NodeProcess node) throws IOException {
    try (Stream<Path> files = Files.list(node.dataDirectory())) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("values-"))
          .filter(file -> file.toFile().length() > 4 << 20)
          .sorted()
          .findFirst()
          .orElse(null);
    }
  }

  private static void flipByte(Path path) throws IOException {
    long insideFirstValue = 500_000;
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(insideFirstValue);
      int original = file.read();
      file.seek(insideFirstValue);
      file.write(original ^ 1);
    }
  }

  private static String key(int number) {
    return "k" + (100 + number);
  }

  private static String value(int number) {
    return key(number).repeat(250_000);
  }
}

package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;

/** Goal: what was lost comes back, as a cluster that serves and repeats no index. */
@Tag("long")
class BackupIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** Writes the numbers from 1 on to a key, until it is told to stop. */
  private static final class Writer extends Thread {
    private final KvClient client;
    private volatile boolean stopped;
    volatile long acknowledged;
    volatile long highestIndex;

    Writer(KvClient client) {
      this.client = client;
    }

    @Override
    public void run() {
      while (!stopped) {
        long next = acknowledged + 1;
        highestIndex = client.put("number", Long.toString(next)).modIndex();
        acknowledged = next;
      }
    }

    void end() throws InterruptedException {
      stopped = true;
      join();
    }
  }

  @Test
  void aBackupUnderWritesBecomesAnotherCluster() throws Exception {
    Path file = directory.resolve("backup");
    long before;
    long highestIndex;
    try (Cluster old = started();
        KvClient client = old.connect(LIMIT)) {
      Writer writer = new Writer(client);
      writer.start();
      old.awaitValue("writes", () -> writer.acknowledged > 100 ? writer : null);
      before = writer.acknowledged;

      Program backup =
          run("kv-cli", "backup", file, "--endpoints", String.join(",", old.endpoints()));

      assertThat(backup.exitCode()).as(backup.err()).isZero();
      Matcher told =
          Pattern.compile("at index (\\d+): 1 keys, .* hash (\\w+)").matcher(backup.out());
      assertThat(told.find()).as(backup.out()).isTrue();
      assertThat(old.hashAt(old.node(1), Long.parseLong(told.group(1)))).isEqualTo(told.group(2));
      writer.end();
      highestIndex = writer.highestIndex;
    }

    assertServes(file, before, highestIndex);
  }

  @Test
  void oneOfThreeDirectoriesIsEnough() throws Exception {
    NodeProcess survivor;
    long before;
    long highestIndex;
    try (Cluster old = started();
        KvClient client = old.connect(LIMIT)) {
      Writer writer = new Writer(client);
      writer.start();
      old.awaitValue("writes", () -> writer.acknowledged > 100 ? writer : null);
      writer.end();
      before = writer.acknowledged;
      highestIndex = writer.highestIndex;
      survivor = old.node(3);
      old.hashAt(survivor, highestIndex);
      survivor.kill();
    }

    assertServes(survivor.dataDirectory(), before, highestIndex);
  }

  private Cluster started() throws IOException {
    return Cluster.started(
        Files.createDirectory(directory.resolve("old")), Cluster.PATIENT_ELECTIONS);
  }

  private void assertServes(Path source, long atLeast, long highestIndex) throws IOException {
    try (Cluster restored =
        Cluster.of(3, Files.createDirectory(directory.resolve("new")), Cluster.PATIENT_ELECTIONS)) {
      for (NodeProcess node : restored.nodes()) {
        Program restore =
            run(
                "kv-server",
                "restore",
                source,
                "--uncommitted",
                "--id=" + node.id(),
                "--members=1,2,3",
                "--cluster=new",
                "--data-dir=" + node.dataDirectory());
        assertThat(restore.exitCode()).as(restore.err()).isZero();
      }
      restored.startAll();
      restored.awaitHealthy();
      try (KvClient client = restored.connect(LIMIT)) {
        KvEntry kept = Objects.requireNonNull(client.get("number").entry());
        assertThat(Long.parseLong(kept.value().toText())).isGreaterThanOrEqualTo(atLeast);
        long index = client.put("number", "new").modIndex();
        assertThat(index).isGreaterThan(highestIndex);
        String hash = restored.hashAt(restored.node(1), index);
        assertThat(restored.hashAt(restored.node(2), index)).isEqualTo(hash);
        assertThat(restored.hashAt(restored.node(3), index)).isEqualTo(hash);
      }
      assertRejoinsEmpty(restored.without(restored.awaitLeader()).get(0));
    }
  }

  /** The node gets the restored state as a snapshot, so the index gap is not replayed. */
  private static void assertRejoinsEmpty(NodeProcess node) {
    node.kill();
    node.wipe();
    node.start();
    assertThat(node.awaitLine(" ready: ")).contains("replayed 0 entries");
  }

  private Program run(String program, Object... words) {
    List<String> command = new ArrayList<>();
    command.add(Installation.launcher(program).toString());
    List.of(words).forEach(word -> command.add(word.toString()));
    return Program.run(directory, Map.of(), LIMIT, command);
  }
}

package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.Program;

/** Goal: the tools handle data that is larger than their heap. */
@Tag("long")
@Tag("release")
class LargeBackupIT {
  private static final Map<String, String> SMALL_HEAP = Map.of("KV_HEAP", "64m");
  private static final int KEYS = Boolean.getBoolean("exhaustive") ? 1_000 : 600;

  @TempDir Path directory;

  @Test
  void backupVerifyDumpAndRestore() throws IOException {
    Path backup = directory.resolve("backup");
    Path survivor;
    try (Cluster old = cluster("old")) {
      try (KvClient client = start(old)) {
        write(client, 0, KEYS / 2);
        run("kv-cli", "backup", backup, "--endpoints", old.node(1).endpoint());
        write(client, KEYS / 2, KEYS);
      }
      old.node(1).kill();
      survivor = old.node(1).dataDirectory();
    }
    assertThat(run("kv-server", "verify", survivor)).contains("damaged=0", "faults=0");
    assertThat(run("kv-server", "wal-dump", survivor)).contains("key" + (KEYS - 1));
    assertThat(run("kv-server", "snapshot-dump", backup)).contains("key=key0 ", " verified ");
    assertRestores(backup, KEYS / 2);
    assertRestores(survivor, KEYS);
  }

  private void assertRestores(Path source, int keys) throws IOException {
    try (Cluster restored = cluster("restored" + keys)) {
      String target = "--data-dir=" + restored.node(1).dataDirectory();
      assertThat(
              run(
                  "kv-server",
                  "restore",
                  source,
                  "--uncommitted",
                  "--id=1",
                  "--members=1",
                  "--cluster=new",
                  target))
          .contains(String.format(Locale.ROOT, ": %,d keys", keys));
      try (KvClient client = start(restored)) {
        for (int key = keys - 1; key >= 0; key -= 37) {
          assertThat(Objects.requireNonNull(client.get("key" + key).entry()).value().toText())
              .isEqualTo(value(key));
        }
      }
    }
  }

  private Cluster cluster(String name) throws IOException {
    return Cluster.of(1, Files.createDirectory(directory.resolve(name)));
  }

  private static KvClient start(Cluster cluster) {
    cluster.node(1).startWithHeap("128m");
    cluster.awaitHealthy();
    return cluster.connect(PATIENCE);
  }

  private static void write(KvClient client, int from, int to) {
    for (int key = from; key < to; key++) {
      client.put("key" + key, value(key));
    }
  }

  /** 300 KB that differ for each key. */
  private static String value(int key) {
    return Integer.toString(100_000 + key).repeat(50_000);
  }

  private String run(String program, Object... words) {
    List<String> command = new ArrayList<>(List.of(Installation.launcher(program).toString()));
    List.of(words).forEach(word -> command.add(word.toString()));
    Program result = Program.run(directory, SMALL_HEAP, Duration.ofMinutes(1), command);
    assertThat(result.exitCode()).as("%s: %s%s", command, result.out(), result.err()).isZero();
    return result.out();
  }
}

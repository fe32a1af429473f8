package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;

/** The address behind a node's name changes, as it does when a container is replaced. */
@Tag("long")
class MovedNodeIT {
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** Java caches addresses for 30 s, which is longer than the timeout of the command. */
  @Test
  void runningCommandFindsTheNewAddress() throws Exception {
    Path trace = directory.resolve("trace");
    try (Cluster cluster = Cluster.of(1, directory)) {
      cluster.startAll();
      int port = cluster.awaitLeader().port();
      Path hosts = nameLeadsTo("127.0.0.2");
      ProcessBuilder put =
          CleanEnvironment.process(
              Installation.launcher("kv-cli").toString(),
              "--endpoints=moving.test:" + port,
              "--timeout=15s",
              "-v",
              "put",
              "k",
              "v");
      put.environment().put("KV_JAVA_OPTS", "-Djdk.net.hosts.file=" + hosts);
      Process process = put.redirectErrorStream(true).redirectOutput(trace.toFile()).start();
      await("a refusal").atMost(PATIENCE).until(() -> Files.readString(trace).contains("refused"));

      nameLeadsTo("127.0.0.1");

      assertThat(process.waitFor(PATIENCE.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(trace)).isZero();
    }
  }

  private Path nameLeadsTo(String address) throws IOException {
    Path fresh = Files.writeString(directory.resolve("hosts.new"), address + " moving.test\n");
    return Files.move(fresh, directory.resolve("hosts"), StandardCopyOption.REPLACE_EXISTING);
  }
}

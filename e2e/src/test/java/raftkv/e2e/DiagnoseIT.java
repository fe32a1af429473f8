package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** The log in a diagnosis. Only a real process configures its logging. */
@Tag("long")
class DiagnoseIT {
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** The package, the image and the Helm chart all log to the console only. */
  @Test
  void includesTheLogOfANodeWithoutALogFileButNoKeys() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.install(null, "--log-to", "console", "--slow-request-ms", "1");
      cluster.startAll();
      cluster.awaitHealthy();
      Files.writeString(node.dataDirectory().resolve("node.log"), "from an earlier run\n");

      try (KvClient client = cluster.connect()) {
        // The first write of a process takes far more than a millisecond.
        client.put("private-key", "v".repeat(1 << 20));
        await()
            .atMost(LIMIT)
            .untilAsserted(() ->
                assertThat(client.cluster().diagnose(0, LIMIT).join().getTextsMap().get("node.log"))
                    .contains("starting kv-server", " ready: ", "slow requests: ")
                    .doesNotContain("from an earlier run", "private-key"));
      }
    }
  }
}

package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Rights;

/** The heap of a node is too small for the data that clients write. */
@Tag("long")
class MemoryIT {
  private static final int WRITES = 60;
  private static final String VALUE = "0123456789abcdef".repeat(32 << 10);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /** The process ends instead of hanging, and acknowledged writes are there after a restart. */
  @Test
  void nodeThatRunsOutOfMemoryEndsAndLosesNothing() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.startWithHeap("512m");
      cluster.awaitLeader();
      try (KvClient client = cluster.connect()) {
        for (int i = 0; i < WRITES; i++) {
          client.put("key" + i, VALUE);
        }
      }
      node.terminate();
      assertThat(node.exitCode()).isZero();

      node.startWithHeap("40m");

      assertThat(node.exitCode()).as("out of memory: %s", node.console()).isIn(3, 16);
      node.startWithHeap("512m");
      cluster.awaitLeader();
      try (KvClient client = cluster.connect()) {
        for (int i = 0; i < WRITES; i++) {
          assertThat(client.get("key" + i).found()).as("key %d", i).isTrue();
        }
      }
    }
  }

  /** ADR 38: the node refuses writes that do not fit, and accepts them again after deletes. */
  @Test
  void nodeWithFullHeapAcceptsOnlyDeletes() {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      certificates.install(node);
      cluster.useTls(certificates.client("client-web"));
      node.startWithHeap("128m");
      cluster.awaitLeader();
      ClientConfig config = cluster.config(cluster.endpoints()).withTimeout(Duration.ofSeconds(2));
      try (KvClient client = KvClient.connect(config)) {
        KvException refused =
            catchThrowableOfType(KvException.class, () -> putUntilRefused(client));
        assertThat(refused).hasMessageContaining("store is full");
        Rights.assertTheyHold(cluster, certificates, refused.reason());

        for (int i = 0; i < 10; i++) {
          client.delete("key" + i);
        }

        assertThat(client.put("key0", VALUE).modIndex()).isPositive();
      }
      assertThat(node.isRunning()).isTrue();
    }
  }

  private static void putUntilRefused(KvClient client) {
    for (int i = 0; i < 2 * WRITES; i++) {
      client.put("key" + i, VALUE);
    }
  }
}

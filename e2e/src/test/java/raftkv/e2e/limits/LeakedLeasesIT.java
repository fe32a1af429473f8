package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** A client that never revokes its leases is refused before it exhausts the heap (ADR 62). */
@Tag("long")
@Tag("limits")
@Tag("release")
class LeakedLeasesIT {
  private static final int HEAP_MEBIBYTES = 128;
  private static final int MAX_LEASES = HEAP_MEBIBYTES << 10;
  private static final Duration TTL = Duration.ofHours(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void theRefusalNamesLeasesAndTheNodesRestart() {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      cluster.nodes().forEach(node -> node.limitHeap(HEAP_MEBIBYTES + "m"));
      cluster.startAll();
      cluster.awaitHealthy();
      NodeProcess leader = cluster.awaitLeader();
      long term = cluster.awaitValue("a status", () -> cluster.status(leader)).getTerm();

      assertRefused(cluster.without(leader).get(0), 3 * MAX_LEASES);

      assertThat(cluster.awaitValue("a status", () -> cluster.status(leader)).getTerm())
          .isEqualTo(term);
      cluster.nodes().forEach(NodeProcess::kill);
      cluster.startAll();
      assertRefused(cluster.awaitHealthy(), 1);
      try (KvClient client = cluster.connect(PATIENCE)) {
        assertThat(client.put("key", "value").version()).isOne();
        assertThat(client.cluster().limits().join().getUsage().getLeases())
            .isBetween((long) MAX_LEASES, MAX_LEASES + 1_000L);
      }
    }
  }

  private static void assertRefused(NodeProcess node, int grants) {
    try (Connection connection = Api.ETCD.connect(node.endpoint())) {
      assertThatThrownBy(() -> Bulk.grant(connection, grants, TTL))
          .hasMessageContaining("too many leases; the limit is " + MAX_LEASES);
    }
  }
}

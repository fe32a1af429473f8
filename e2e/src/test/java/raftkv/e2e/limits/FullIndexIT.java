package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** A heap that small values and sessions have filled still suffices to recover (ADR 62). */
@Tag("long")
@Tag("limits")
@Tag("release")
class FullIndexIT {
  private static final String HEAP = "128m";
  private static final int VALUE_BYTES = 400;

  /** 97% of the cap. */
  private static final int KEYS = 155_000;

  /** They take their 1/32 of the heap, and their responses more than 1/16. */
  private static final int SESSIONS = 8_900;

  private static final int RESPONSE_BYTES = 1_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void checkpointsRestartAndCatchUpNeedNoMoreHeap() {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      cluster.nodes().forEach(node -> node.limitHeap(HEAP));
      cluster.startAll();
      cluster.awaitHealthy();
      NodeProcess leader = cluster.awaitLeader();
      NodeProcess lagging = cluster.without(leader).get(0);
      fillSessions(cluster);
      try (Connection node = Api.ETCD.connect(leader.endpoint())) {
        Bulk.fill(node, DATA, KEYS, VALUE_BYTES);
        lagging.kill();
        for (int round = 0; round < 3; round++) {
          Bulk.fill(node, DATA, KEYS, VALUE_BYTES);
        }
        assertThatThrownBy(() -> Bulk.fill(node, KeyRange.prefix("more/"), KEYS / 20, VALUE_BYTES))
            .hasMessageContaining("database space exceeded");
      }
      long index = cluster.awaitValue("a status", () -> cluster.status(leader)).getAppliedIndex();

      leader.kill();
      cluster.startAll();

      for (NodeProcess node : cluster.nodes()) {
        cluster.awaitValue(
            node + " to catch up",
            () -> {
              var status = cluster.status(node);
              return status != null && status.getAppliedIndex() > index ? status : null;
            });
        assertThat(cluster.awaitValue("a status", () -> cluster.status(node)).getKeyCount())
            .isGreaterThan(KEYS);
      }
    }
  }

  /** The delete's condition fails, so each session stores the value in its response. */
  private static void fillSessions(Cluster cluster) {
    try (KvClient client = cluster.connect(PATIENCE)) {
      client.put("kept", "v".repeat(RESPONSE_BYTES));
      for (int first = 0; first < SESSIONS; first += 100) {
        IntStream.range(first, first + 100)
            .mapToObj(i -> WriteOptions.DEFAULT.withId(new RequestId("client" + i, 1), null))
            .map(options -> client.async().deleteIf("kept", 1, options))
            .toList()
            .forEach(CompletableFuture::join);
      }
    }
  }
}

package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.KeyRange;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** A heap that small values have filled still suffices to recover (ADR 62). */
@Tag("long")
@Tag("limits")
@Tag("release")
class FullIndexIT {
  private static final String HEAP = "128m";
  private static final int VALUE_BYTES = 400;

  /** 97% of the cap. */
  private static final int KEYS = 155_000;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void checkpointsRestartAndCatchUpNeedNoMoreHeap() {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      cluster.nodes().forEach(node -> node.limitHeap(HEAP));
      cluster.startAll();
      cluster.awaitNewestLevel();
      NodeProcess leader = cluster.awaitLeader();
      NodeProcess lagging = cluster.without(leader).get(0);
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
}

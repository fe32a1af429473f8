package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import com.google.protobuf.ByteString;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** The heap does not limit the total size of large values. No write is retried here. */
@Tag("long")
@Tag("limits")
@Tag("release")
class CapacityIT {
  private static final int WRITERS = 3;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void aFollowerCatchesUpOnHalfAHeapOfValues() {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      NodeProcess leader = start(cluster, "512m");
      NodeProcess follower = cluster.without(leader).get(0);
      ByteString first = Bulk.value(32_000);
      ByteString second = Bulk.value(32_001);

      write(leader, 8_000, first);
      follower.kill();
      write(leader, 3_500, second);
      start(cluster, "512m");

      assertServes(follower, 8_000, key -> key < 3_500 ? second : first);
    }
  }

  @Test
  void aNodeRestartsTwiceWithTheHeapOfTheComposeFile() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = start(cluster, "256m");
      ByteString first = Bulk.value(50_000);
      ByteString second = Bulk.value(50_001);

      write(node, 3_200, first);
      write(node, 500, second);
      for (int restart = 0; restart < 2; restart++) {
        node.kill();
        start(cluster, "256m");
      }

      assertServes(node, 3_200, key -> key < 500 ? second : first);
    }
  }

  @Test
  void writersOfLargeValuesExceedTheHeapWithoutARejection() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = start(cluster, "512m");
      ByteString value = Bulk.value(360_000);

      write(node, 1_600, value);

      assertServes(node, 1_600, key -> value);
    }
  }

  private static NodeProcess start(Cluster cluster, String heap) {
    cluster.nodes().forEach(node -> node.limitHeap(heap));
    cluster.startAll();
    cluster.awaitHealthy();
    return cluster.awaitLeader();
  }

  private static void write(NodeProcess node, int keys, ByteString value) {
    try (Connection client = Api.ETCD.connect(node.endpoint())) {
      Bulk.send(keys, WRITERS, key -> client.put(DATA.key(key), value));
    }
  }

  private static void assertServes(NodeProcess node, int keys, IntFunction<ByteString> expected) {
    try (Connection client = Api.ETCD.connect(node.endpoint())) {
      List<Boolean> intact =
          Bulk.send(
              keys, 32, key -> client.get(DATA.key(key)).thenApply(expected.apply(key)::equals));

      assertThat(Collections.frequency(intact, true)).as("intact values").isEqualTo(keys);
    }
  }
}

package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: a node repairs its damaged log from the other nodes, although their logs are damaged too.
 */
@Tag("long")
class HealingIT {
  private static final int SECTOR = 512;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void damagedNodesRepairEachOther() throws IOException {
    try (Cluster cluster = Cluster.started(directory);
        KvClient client = cluster.connect(PATIENCE)) {
      replicate(cluster, client, 1, 10);
      cluster.makeLeader(cluster.without(cluster.awaitLeader()).get(0));
      replicate(cluster, client, 11, 100);
      cluster.nodes().forEach(NodeProcess::terminate);
      cluster.nodes().forEach(NodeProcess::exitCode);
      destroyBatchWith("value20", cluster.node(1));
      destroyBatchWith("value50", cluster.node(2));
      destroyBatchWith("value80", cluster.node(3));

      cluster.node(1).start();
      eventually("node 1 is recovering").until(() -> isRecovering(cluster.status(cluster.node(1))));
      cluster.startAll();
      cluster.awaitHealthy();

      long index = client.put("key101", "value101").modIndex();
      String hash = cluster.hashAt(cluster.node(1), index);
      for (NodeProcess node : cluster.nodes()) {
        assertThat(cluster.hashAt(node, index)).isEqualTo(hash);
        node.awaitLog("the log is whole again");
        assertThat(node.log()).noneMatch(line -> line.contains("recovering: recovering"));
        assertThat(node.dataDirectory()).isDirectoryContaining("glob:**damaged-segment-*");
      }
      for (int i : List.of(20, 50, 80)) {
        assertThat(String.valueOf(client.get("key" + i).entry())).contains("value" + i);
      }
    }
  }

  /**
   * Node 2 has compacted its log, node 3 has one flipped bit, and node 1 is down or comes back
   * empty. Node 3 recovers the lost entries from the snapshot of node 2 and votes again.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void flippedBitIsRepairedFromSnapshot(boolean oneComesBackEmpty) throws IOException {
    try (Cluster cluster = Cluster.started(directory, List.of("--retained-log-bytes", "0"));
        KvClient client = cluster.connect(PATIENCE)) {
      replicate(cluster, client, 1, 60);
      long covered = client.cluster().snapshot(1, PATIENCE).join().getIndex();
      assertThat(covered).as("the snapshot covers value20").isGreaterThan(30);
      replicate(cluster, client, 61, 100);
      cluster.nodes().forEach(NodeProcess::terminate);
      cluster.nodes().forEach(NodeProcess::exitCode);
      flipBitIn("value20", cluster.node(3));
      cluster.node(1).wipe();

      cluster.node(2).start();
      cluster.node(3).start();
      if (oneComesBackEmpty) {
        cluster.node(1).start();
      }
      cluster.awaitLeader();

      client.put("key101", "value101");
      for (int i : List.of(1, 20, 60, 61, 100, 101)) {
        assertThat(String.valueOf(client.get("key" + i).entry())).contains("value" + i);
      }
      cluster.node(3).awaitLog("stored a snapshot with the lost entries");
      cluster.node(3).awaitLog("the log is whole again");
      assertThat(cluster.node(3).log()).noneMatch(line -> line.contains("begins anew"));
      cluster.startAll();
      cluster.awaitHealthy();
    }
  }

  private static void flipBitIn(String text, NodeProcess node) throws IOException {
    Path segment = node.dataDirectory().resolve("segment-0000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
    assertThat(at).as("%s holds %s", segment, text).isPositive();
    bytes[at] ^= 1;
    Files.write(segment, bytes);
  }

  /** Writes the keys one by one, and waits until every node has them. */
  private static void replicate(Cluster cluster, KvClient client, int from, int to) {
    long index = 0;
    for (int i = from; i <= to; i++) {
      index = client.put("key" + i, "value" + i).modIndex();
    }
    for (NodeProcess node : cluster.nodes()) {
      cluster.hashAt(node, index);
    }
  }

  private static boolean isRecovering(@Nullable StatusResponse status) {
    return status != null && status.getCondition().startsWith("recovering: entries ");
  }

  /** Overwrites a disk sector that holds a batch header and an entry. */
  private static void destroyBatchWith(String text, NodeProcess node) throws IOException {
    Path segment = node.dataDirectory().resolve("segment-0000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
    assertThat(at).as("%s holds %s", segment, text).isPositive();
    for (int i = at / SECTOR * SECTOR; i < (at / SECTOR + 1) * SECTOR; i++) {
      bytes[i] ^= (byte) 0x55;
    }
    Files.write(segment, bytes);
  }
}

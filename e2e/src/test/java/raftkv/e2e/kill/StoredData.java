package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletionException;
import raftkv.bench.pressure.Bulk;
import raftkv.client.GetResult;
import raftkv.client.KvClient;
import raftkv.client.KvValue;
import raftkv.client.ReadMode;
import raftkv.client.WriteOptions;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Numbered keys that are written once, with random values of up to 16 KiB that follow from the
 * number.
 */
record StoredData(int keys) {
  private static final int MAX_VALUE_BYTES = 16 << 10;
  private static final int IN_FLIGHT = 50;

  /** Writes at least that many keys, unless the store is full first. */
  static StoredData write(Cluster cluster, int limit) {
    int keys = 0;
    try (KvClient client = cluster.connect(PATIENCE)) {
      for (; keys < limit; keys += IN_FLIGHT) {
        int first = keys;
        Bulk.send(
            IN_FLIGHT,
            IN_FLIGHT,
            i -> client.async().put(key(first + i), KvValue.of(value(first + i))));
      }
    } catch (CompletionException rejected) {
      assertThat(rejected).cause().hasMessageFindingMatch("only deletes|the store is full");
    }
    return new StoredData(keys);
  }

  /** Deletes the last 5% of the keys, so that a full store accepts the writes of a load. */
  StoredData shrink(Cluster cluster) {
    int kept = keys - keys / 20;
    try (KvClient client = cluster.connect(PATIENCE)) {
      Bulk.send(
          keys - kept, IN_FLIGHT, i -> client.async().delete(key(kept + i), WriteOptions.DEFAULT));
    }
    return new StoredData(kept);
  }

  /** Checks every value in each node's own copy. */
  void assertIntactIn(Cluster cluster) {
    cluster.awaitHealthy();
    for (NodeProcess node : cluster.nodes()) {
      try (KvClient client =
          KvClient.connect(cluster.config(List.of(node.endpoint())).withTimeout(PATIENCE))) {
        Bulk.send(
            keys,
            IN_FLIGHT,
            i ->
                client
                    .async()
                    .get(key(i), ReadMode.STALE)
                    .thenAccept(found -> check(node, i, found)));
      }
    }
  }

  private static void check(NodeProcess node, int number, GetResult found) {
    byte[] bytes = found.entry() == null ? null : found.entry().value().toBytes();
    assertThat(bytes).as("%s on %s", key(number), node).isEqualTo(value(number));
  }

  private static String key(int number) {
    return "stored/" + number;
  }

  private static byte[] value(int number) {
    Random random = new Random(number);
    byte[] value = new byte[Math.floorMod(random.nextLong(), MAX_VALUE_BYTES)];
    random.nextBytes(value);
    return value;
  }
}

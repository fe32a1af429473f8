package raftkv.e2e.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.ListPage;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Operator;
import raftkv.e2e.cluster.SmallDisk;

/** A cluster with one small ext4 disk per node, and a record of the writes that it acknowledged. */
final class SmallCluster implements AutoCloseable {
  /** The time within which a cluster must recover. */
  static final Duration RECOVERY = Duration.ofMinutes(3);

  private static final int BATCH_BYTES = 512 << 10;

  final Cluster cluster;
  final KvClient client;

  private final List<SmallDisk> disks = new ArrayList<>();

  /** The possible values of each key: several, or null for none, after an unknown outcome. */
  private final Map<String, Set<@Nullable Value>> expected = new HashMap<>();

  private int serial;
  private long acknowledged;

  private record Value(int serial, int bytes) {
    String text() {
      String unit = serial + ";";
      return unit.repeat(bytes / unit.length() + 1).substring(0, bytes);
    }
  }

  /** Mounts the disks, or skips the test if this machine cannot. Does not start the nodes. */
  SmallCluster(Path directory, int... megabytes) {
    String missing = SmallDisk.missing(directory);
    assumeTrue(missing == null, missing);
    cluster = Cluster.of(megabytes.length, directory, Cluster.PATIENT_ELECTIONS);
    client = cluster.connect(PATIENCE);
    for (NodeProcess node : cluster.nodes()) {
      Path image = directory.resolve("disk" + node.id());
      disks.add(SmallDisk.ext4(image, node.dataDirectory(), megabytes[node.id() - 1]));
      node.limitHeap("512m");
    }
  }

  /** Lets another file take all but that much of each disk, which saves filling it with keys. */
  void leaveFree(int megabytes) {
    disks.forEach(disk -> disk.fillTo(megabytes));
  }

  void start() {
    cluster.startAll();
    cluster.awaitHealthy();
  }

  long acknowledged() {
    return acknowledged;
  }

  /** Writes until the cluster refuses with DISK_FULL. */
  void fill(IntFunction<String> keys, int valueBytes) {
    assertThat(write(keys, Integer.MAX_VALUE, valueBytes)).isEqualTo("DISK_FULL");
  }

  /** Writes values in batches, and stops at a refusal. Returns its reason, or null. */
  @Nullable String write(IntFunction<String> keys, int count, int valueBytes) {
    int batch = Math.clamp(BATCH_BYTES / valueBytes, 1, 500);
    Set<String> refusals = new HashSet<>();
    for (int first = 0; first < count && refusals.isEmpty(); first += batch) {
      List<Runnable> ends = new ArrayList<>();
      for (int i = first; i < Math.min(count, first + batch); i++) {
        String key = keys.apply(i);
        Value value = new Value(++serial, valueBytes);
        CompletableFuture<?> put = client.async().put(key, KvValue.of(value.text()));
        ends.add(() -> await(put, key, value, refusals));
      }
      ends.forEach(Runnable::run);
    }
    return refusals.contains("DISK_FULL") ? "DISK_FULL" : refusals.stream().findAny().orElse(null);
  }

  /** The keys of one batch must differ, because the order of its writes is unknown. */
  private void await(CompletableFuture<?> put, String key, Value value, Set<String> refusals) {
    try {
      put.join();
      acknowledged++;
      expected.put(key, only(value));
    } catch (CompletionException failed) {
      KvException refusal = (KvException) failed.getCause();
      refusals.add(refusal.reason());
      if (!refusal.outcome().name().equals("NOT_APPLIED")) {
        expected.computeIfAbsent(key, absent -> only(null)).add(value);
      }
    }
  }

  private static Set<@Nullable Value> only(@Nullable Value value) {
    Set<@Nullable Value> values = new HashSet<>();
    values.add(value);
    return values;
  }

  void delete(String prefix) {
    new Operator(cluster).run("del", "--prefix", prefix);
    expected.keySet().removeIf(key -> key.startsWith(prefix));
  }

  /** Waits until a write succeeds and no node reports a problem. */
  void awaitRecovery() {
    eventually("a write succeeds").atMost(RECOVERY).until(() -> write(i -> "probe", 1, 16) == null);
    for (NodeProcess node : cluster.nodes()) {
      eventually(node + " reports no problem")
          .atMost(RECOVERY)
          .until(() -> condition(node), String::isEmpty);
    }
    cluster.awaitVoters();
  }

  String condition(NodeProcess node) {
    var status = cluster.status(node);
    return status == null ? "no response" : status.getCondition();
  }

  void checkpoint(NodeProcess node) {
    eventually(node + " takes a checkpoint")
        .atMost(RECOVERY)
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .untilAsserted(() -> client.cluster().snapshot(node.id() - 1, PATIENCE).join());
  }

  void killAndRestartAll() {
    cluster.nodes().forEach(NodeProcess::kill);
    cluster.startAll();
    cluster.awaitHealthy();
  }

  /** Reads every value from the node, and compares it with what was acknowledged. */
  void assertHoldsExactlyWhatWasWritten(NodeProcess node) {
    Set<String> unseen = new HashSet<>(expected.keySet());
    try (KvClient reader =
        KvClient.connect(cluster.config(List.of(node.endpoint())).withTimeout(PATIENCE))) {
      PageRequest request = PageRequest.of("").withSize(1_000);
      ListPage page;
      do {
        page = reader.list(request, ReadMode.LINEARIZABLE);
        for (KvEntry entry : page.entries()) {
          assertThat(isExpected(entry)).as("%s on %s", entry.key(), node).isTrue();
          unseen.remove(entry.key());
        }
        request = request.after(page);
      } while (!page.nextPageToken().isEmpty());
    }
    unseen.removeIf(key -> expected.get(key).contains(null));
    assertThat(unseen).as("acknowledged keys that %s lacks", node).isEmpty();
  }

  private boolean isExpected(KvEntry entry) {
    String text = entry.value().toText();
    return expected.getOrDefault(entry.key(), Set.of()).stream()
        .anyMatch(value -> value != null && value.text().equals(text));
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
    disks.forEach(SmallDisk::close);
  }
}

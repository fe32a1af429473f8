package raftkv.e2e.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.WriteOptions;
import raftkv.client.session.RequestId;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Goal: every way of deleting frees a full disk. Method: for each way, the disks are filled until
 * puts are refused. Four clients then delete all keys and retry refusals, and all nodes are killed
 * halfway. The system properties {@code run.nodes}, {@code run.megabytes} and {@code run.ways} set
 * the number of nodes, the size of their disks and the ways.
 */
class DeletionRun {
  private static final int CLIENTS = 4;
  private static final int LEASES = 500;
  private static final int BATCH_KEYS = 128;
  private static final String PREFIX = "fill/";
  private static final String LARGE_VALUE = "v".repeat(1_400_000);

  /** The margin and 350 MiB. Another file takes the rest of a larger disk. */
  private static final int USABLE_MEGABYTES = 1_080;

  enum Way {
    SINGLY,
    IN_SIMPLE_SESSIONS,
    GUARDED,
    IN_BATCHES,
    BY_PREFIX,
    BY_LEASE
  }

  @TempDir Path directory;

  private SmallCluster small;
  private final List<Long> leases = new ArrayList<>();

  @Test
  void everyWayOfDeletingFreesTheDisks() {
    int[] disks = new int[Integer.getInteger("run.nodes", 3)];
    Arrays.fill(disks, Integer.getInteger("run.megabytes", 4_096));
    String ways = System.getProperty("run.ways", "");
    try (SmallCluster cluster = new SmallCluster(directory, disks)) {
      small = cluster;
      small.leaveFree(USABLE_MEGABYTES);
      small.start();
      for (Way way : Way.values()) {
        if (ways.isEmpty() || ways.contains(way.name())) {
          fillAndDelete(way);
        }
      }
      small.cluster.nodes().forEach(small::assertHoldsExactlyWhatWasWritten);
    }
  }

  private void fillAndDelete(Way way) {
    long began = System.nanoTime();
    int units = fill(way);
    deleteConcurrently(way, 0, units / 2);
    small.cluster.nodes().forEach(NodeProcess::kill);
    small.cluster.startAll();
    deleteConcurrently(way, units / 2, units);

    small.awaitRecovery();
    assertThat(small.client.count(KeyRange.prefix(PREFIX), ReadMode.LINEARIZABLE).count()).isZero();
    assertThat(small.write(i -> "new/" + i, 100, 64 << 10)).isNull();
    long seconds = (System.nanoTime() - began) / 1_000_000_000;
    System.out.println(way + ": " + units + " deletes, " + seconds + " s");
  }

  /** Returns the number of units, each of which one request deletes. The last may be missing. */
  private int fill(Way way) {
    for (int unit = 0; ; unit++) {
      List<TxnOperation> puts = new ArrayList<>();
      for (String key : keysOf(way, unit)) {
        TxnOperation.Put put = TxnOperation.put(key, way == Way.IN_BATCHES ? "" : LARGE_VALUE);
        puts.add(way == Way.BY_LEASE ? put.underLease(leaseOf(unit)) : put);
      }
      try {
        small.client.txn(Txn.of(puts.toArray(TxnOperation[]::new)));
      } catch (KvException refused) {
        assertThat(refused.reason()).isEqualTo("DISK_FULL");
        return unit + 1;
      }
    }
  }

  /** The leases are granted first, because a full disk grants none. */
  private long leaseOf(int unit) {
    while (leases.size() < LEASES) {
      leases.add(small.client.leases().grant(Duration.ofHours(1)).join().leaseId());
    }
    return leases.get(unit % leases.size());
  }

  private static List<String> keysOf(Way way, int unit) {
    String folder = PREFIX + unit + "/";
    return way == Way.IN_BATCHES
        ? IntStream.range(0, BATCH_KEYS).mapToObj(i -> folder + i + "k".repeat(1_000)).toList()
        : List.of(folder);
  }

  private void deleteConcurrently(Way way, int from, int to) {
    List<CompletableFuture<Void>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      int first = from + i;
      Runnable work =
          () -> {
            try (KvClient client = small.cluster.connect(Duration.ofSeconds(30))) {
              for (int unit = first; unit < to; unit += CLIENTS) {
                retry(client, deletion(way, unit));
              }
            }
          };
      clients.add(CompletableFuture.runAsync(work, task -> new Thread(task, "deleter").start()));
    }
    clients.forEach(CompletableFuture::join);
  }

  private static void retry(KvClient client, Consumer<KvClient> deletion) {
    eventually("a delete succeeds")
        .atMost(SmallCluster.RECOVERY)
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .ignoreExceptionsMatching(e -> e instanceof KvException || e instanceof CompletionException)
        .untilAsserted(() -> deletion.accept(client));
  }

  private Consumer<KvClient> deletion(Way way, int unit) {
    List<String> keys = keysOf(way, unit);
    String key = keys.get(0);
    TxnOperation[] deletes = keys.stream().map(TxnOperation::delete).toArray(TxnOperation[]::new);
    return switch (way) {
      case SINGLY -> client -> client.delete(key);
      case IN_SIMPLE_SESSIONS ->
          client ->
              client.delete(key, WriteOptions.DEFAULT.withId(new RequestId("c" + unit, 1), null));
      case GUARDED -> client -> client.txn(Txn.when(Compare.exists(key)).then(deletes));
      case IN_BATCHES -> client -> client.txn(Txn.of(deletes));
      case BY_PREFIX -> client -> client.deleteRange(KeyRange.prefix(key));
      case BY_LEASE -> client -> revoke(client, leaseOf(unit));
    };
  }

  /** An earlier attempt may have revoked it. */
  private static void revoke(KvClient client, long lease) {
    try {
      client.leases().revoke(lease).join();
    } catch (CompletionException failed) {
      if (!((KvException) failed.getCause()).reason().equals("LEASE_NOT_FOUND")) {
        throw failed;
      }
    }
  }
}

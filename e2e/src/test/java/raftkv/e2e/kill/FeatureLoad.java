package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Lease;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.client.Watch;
import raftkv.client.WatchBatch;
import raftkv.client.WatchOptions;
import raftkv.e2e.cluster.Cluster;

/**
 * A client that uses transactions, a watch and leases until it is stopped. Each round increments
 * two counters in one conditional transaction, and expects exactly these changes next on the watch.
 * It also leaves a key to expire and revokes a lease. One renewed and one idle lease must outlast
 * the run.
 */
final class FeatureLoad implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration SHORT_TTL = Duration.ofSeconds(2);
  private static final Duration LONG_TTL = Duration.ofHours(1);

  /** Shorter than a run, so that the lease depends on its keep-alives. */
  private static final Duration RENEWED_TTL = Duration.ofSeconds(20);

  /** Leaves CPU time for the nodes that are starting. */
  private static final Duration PAUSE = Duration.ofMillis(100);

  private final KvClient client;
  private final Lease renewed;
  private final Watch watch;
  private final FutureTask<Integer> rounds = new FutureTask<>(this::run);
  private final AtomicInteger completed = new AtomicInteger();
  private volatile boolean stopping;

  FeatureLoad(Cluster cluster) {
    client = cluster.connect(TIMEOUT);
    renewed = client.openLease(RENEWED_TTL);
    TxnResult first =
        client.txn(
            Txn.of(
                TxnOperation.put("pair/a", "0"),
                TxnOperation.put("lasting/renewed", "").underLease(renewed.id()),
                TxnOperation.put("lasting/idle", "").underLease(grant())));
    watch = client.watch(KeyRange.prefix("pair/"), WatchOptions.from(first.index() + 1));
    new Thread(rounds, "feature-load").start();
  }

  private int run() throws InterruptedException {
    while (!stopping) {
      runRound(completed.get() + 1);
      completed.incrementAndGet();
      LockSupport.parkNanos(PAUSE.toNanos());
    }
    return completed.get();
  }

  /** Waits until the watch has reported a transaction that starts after this call. */
  void awaitProgress() throws InterruptedException, ExecutionException {
    int goal = completed.get() + 2;
    await("another watched transaction")
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .until(() -> completed.get() >= goal || rounds.isDone());
    if (rounds.isDone()) {
      rounds.get();
    }
  }

  private void runRound(int round) throws InterruptedException {
    String value = Integer.toString(round);
    long lease = grant();
    TxnResult result =
        client.txn(
            Txn.when(Compare.value("pair/a", Integer.toString(round - 1)))
                .then(
                    TxnOperation.put("pair/a", value),
                    TxnOperation.put("pair/b", value),
                    TxnOperation.put("expiring/" + round, value).withTtl(SHORT_TTL),
                    TxnOperation.put("revoked/" + round, value).underLease(lease)));
    assertThat(result.succeeded()).as("transaction %d", round).isTrue();
    client.leases().revoke(lease).join();
    WatchBatch batch = watch.next(TIMEOUT);
    assertThat(batch).as("events of transaction %d", round).isNotNull();
    assertThat(batch.events())
        .allMatch(event -> event.index() == result.index())
        .map(event -> event.key() + "=" + event.entry().value().toText())
        .containsExactly("pair/a=" + value, "pair/b=" + value);
  }

  private long grant() {
    return client.leases().grant(LONG_TTL).join().leaseId();
  }

  /** Stops the client, checks the final state, and returns a line for the report. */
  String stopAndCheck() throws InterruptedException, ExecutionException {
    stopping = true;
    int count = rounds.get();
    assertThat(client.get("pair/b").entry().version()).isEqualTo(count);
    assertThat(renewed.isAlive()).isTrue();
    assertThat(keys("lasting/")).isEqualTo(2);
    assertThat(keys("revoked/")).isZero();
    await("all short TTLs to expire").atMost(TIMEOUT).until(() -> keys("expiring/") == 0);
    return String.format(
        Locale.ROOT, "%,d each of watched transactions, revoked leases and expired keys", count);
  }

  private long keys(String prefix) {
    return client.count(prefix, ReadMode.LINEARIZABLE).count();
  }

  @Override
  public void close() {
    stopping = true;
    client.close();
  }
}

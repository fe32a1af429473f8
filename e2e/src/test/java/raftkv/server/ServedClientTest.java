package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.Compare;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.client.TxnResult;
import raftkv.client.Watch;
import raftkv.client.WatchBatch;
import raftkv.client.WatchOptions;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** The client's transactions, leases, locks and watches with real nodes. */
@Timeout(180)
class ServedClientTest {
  @TempDir static Path directory;

  private static KvCluster cluster;
  private static KvClient client;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 3).start();
    List<String> endpoints = cluster.endpoints();
    client = KvClient.connect(ClientConfig.of(endpoints).withTimeout(Duration.ofSeconds(60)));
    client.put("formed", "yes");
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void transactionTakesEffectAsAWhole() {
    long first = client.put("t/a", "1").modIndex();
    Txn txn =
        Txn.when(Compare.value("t/a", "1"), Compare.absent("t/b"))
            .then(TxnOperation.put("t/a", "2"), TxnOperation.put("t/b", "x"))
            .otherwise(TxnOperation.get("t/a"));

    TxnResult done = client.txn(txn);
    TxnResult refused = client.txn(txn);

    assertThat(done.succeeded()).isTrue();
    assertThat(valueOf(refused.entry(0))).isEqualTo("2");
    assertThat(valueOf(client.get("t/a", ReadMode.LINEARIZABLE.at(first)).entry())).isEqualTo("1");
    PageRequest range =
        PageRequest.of(KeyRange.between("t/a", "t/c")).in(PageRequest.Order.DESCENDING);
    assertThat(client.list(range, ReadMode.LINEARIZABLE).entries())
        .extracting(KvEntry::key)
        .containsExactly("t/b", "t/a");
    assertThat(client.deleteRange(KeyRange.prefix("t/")).count()).isEqualTo(2);
  }

  @Test
  @Tag("long")
  void keyWithATimeEnds() {
    assertThat(client.putWithTtl("short", "v", Duration.ofMillis(300)).leaseId()).isNotZero();

    await().atMost(Duration.ofSeconds(30)).until(() -> !client.get("short").found());
  }

  @Tag("long")
  @Test
  void lockOutlivesItsTimeAndIsHandedOn() {
    Lock first =
        Objects.requireNonNull(
            client.tryLock("job", LockOptions.DEFAULT.withTtl(Duration.ofSeconds(10))));
    CompletableFuture<@Nullable Lock> second = client.async().lock("job", LockOptions.DEFAULT);

    // Longer than the time of the lease, which is kept alive.
    await().pollDelay(Duration.ofSeconds(12)).atMost(Duration.ofSeconds(40)).until(first::isHeld);
    assertThat(second).isNotDone();
    first.close();

    Lock next = Objects.requireNonNull(second.join());
    assertThat(next.token()).isGreaterThan(first.token());
    next.close();
  }

  @Tag("long")
  @Test
  void lockSurvivesTheEndOfEachNode() {
    LockOptions patient = LockOptions.DEFAULT.withTtl(Duration.ofSeconds(60));
    Lock held = Objects.requireNonNull(client.tryLock("long", patient));
    CompletableFuture<@Nullable Lock> second = client.async().lock("long", patient);
    for (int id = 1; id <= 3; id++) {
      cluster.stop(id);
      client.put("l/without" + id, "v");
      cluster.startNode(id);
    }

    assertThat(held.isHeld()).isTrue();
    assertThat(second).isNotDone();
    held.close();

    Objects.requireNonNull(second.join()).close();
  }

  @Tag("long")
  @Test
  void watchSurvivesTheEndOfEachNode() throws InterruptedException {
    List<String> seen = new ArrayList<>();
    List<String> written = new ArrayList<>();
    try (Watch watch = client.watch(KeyRange.prefix("w/"), WatchOptions.NOW)) {
      for (int id = 1; id <= 3; id++) {
        written.add(put("w/before" + id));
        cluster.stop(id);
        written.add(put("w/without" + id));
        cluster.startNode(id);
        written.add(put("w/after" + id));
      }
      while (seen.size() < written.size()) {
        WatchBatch batch = watch.next();
        batch.events().forEach(event -> seen.add(event.key()));
      }
    }

    assertThat(seen).isEqualTo(written);
  }

  private static String put(String key) {
    client.put(key, "v");
    return key;
  }

  private static String valueOf(@Nullable KvEntry entry) {
    return Objects.requireNonNull(entry).value().toText();
  }
}

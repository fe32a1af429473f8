package raftkv.spring.lock;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.spring.lock.Locks.LONG_TTL;
import static raftkv.spring.lock.Locks.await;
import static raftkv.spring.lock.Locks.inThread;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.util.FileSystemUtils;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.ReadMode;
import raftkv.client.Txn;
import raftkv.spring.lock.Locks.Call;
import raftkv.testing.KvCluster;
import raftkv.testing.KvClusterExtension;

/** Two beans stand for two instances. The first leads, and the second waits. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class KvLeaderTest {
  @RegisterExtension static final KvClusterExtension KV = Locks.oneNode();

  private final KvClient client = KV.client();
  private final KvLeader first = new KvLeader(client, "job", LONG_TTL);
  private final KvLeader second = new KvLeader(client, "job", LONG_TTL);
  private final List<Fence> terms = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Void> finish = new CompletableFuture<>();

  @BeforeEach
  void start() {
    first.onElected(terms::add);
    second.onElected(terms::add);
    first.start();
    await().until(() -> terms.size() == 1);
    second.start();
    awaitCandidates(2);
  }

  @AfterEach
  void stop() {
    finish.complete(null);
    first.stop();
    second.stop();
    assertThat(candidates()).isZero();
  }

  private long candidates() {
    return client.count("job/", ReadMode.LINEARIZABLE).count();
  }

  private void awaitCandidates(long count) {
    await().until(() -> candidates() == count);
  }

  private boolean guards(Fence fence) {
    return client.txn(Txn.when(fence.guard())).succeeded();
  }

  /** Starts work on the first instance that lasts until {@link #finish}, and returns its fence. */
  private Fence beginWork() throws Exception {
    CompletableFuture<Fence> begun = new CompletableFuture<>();
    Call<Boolean> unused =
        inThread(() ->
            first.runIfLeader(fence -> {
              begun.complete(fence);
              finish.join();
            }));
    return begun.get(1, MINUTES);
  }

  @Test
  void aStoppedLeaderResignsAfterItsWorkAndItsCallbacks() throws Exception {
    CompletableFuture<Boolean> ledWhenTold = new CompletableFuture<>();
    terms.get(0).onLost(() -> ledWhenTold.complete(guards(terms.get(0))));
    Fence fence = beginWork();
    CompletableFuture<Void> stopped = new CompletableFuture<>();

    first.stop(() -> stopped.complete(null));
    await().during(Duration.ofMillis(200)).until(() -> fence.isHeld() && guards(fence));
    assertThat(List.of(first, second)).noneMatch(KvLeader::isLeader);
    assertThat(stopped).isNotDone();

    finish.complete(null);
    stopped.get(1, MINUTES);
    assertThat(ledWhenTold).isCompletedWithValue(true);
    await().until(() -> terms.size() == 2 && second.isLeader());
    assertThat(terms.get(1).token()).isGreaterThan(fence.token());
    first.start();
    awaitCandidates(2);
  }

  @Test
  void aLossIsReportedToRunningWorkOnlyAndTheLoserQueuesAgainAfterIt() throws Exception {
    List<String> told = new CopyOnWriteArrayList<>();
    assertThat(first.runIfLeader(fence -> fence.onLost(() -> told.add("finished work")))).isTrue();
    Fence fence = beginWork();
    fence.onLost(() -> told.add("running work"));

    client.delete(client.leaderOf("job").key());
    await().until(() -> !told.isEmpty() && second.isLeader());
    assertThat(told).containsExactly("running work");
    assertThat(fence.isHeld() || guards(fence) || first.isLeader()).isFalse();
    assertThat(candidates()).isOne();

    finish.complete(null);
    second.stop();
    await().until(first::isLeader);
  }

  @Test
  void anIdleFollowerWritesNothing() {
    // Nodes write entries of their own now and then, so this looks for one quiet period.
    AtomicLong last = new AtomicLong();
    await()
        .during(Duration.ofMillis(700))
        .until(() -> client.get("job").by().appliedIndex(), now -> last.getAndSet(now) == now);
  }

  @Test
  @Tag("long")
  void aCandidateOutlastsAnOutageAndRefusesAnEmptyCluster() {
    try (KvCluster cluster = KvCluster.builder().build();
        KvClient own =
            KvClient.connect(
                ClientConfig.of(cluster.endpoints()).withTimeout(Duration.ofSeconds(2)))) {
      KvLeader leader = new KvLeader(own, "job", Duration.ofSeconds(5));
      leader.start();
      cluster.restart(1);
      await().until(leader::isLeader);
      await().ignoreExceptions().until(() -> own.put("other", "").modIndex() > 50);
      leader.stop();
      leader.start();
      await().until(leader::isLeader);

      List<Fence> later = new CopyOnWriteArrayList<>();
      cluster.kill(1);
      FileSystemUtils.deleteRecursively(cluster.directory(1).toFile());
      leader.onElected(later::add);
      cluster.restart(1);
      await().ignoreExceptions().until(() -> own.get("job").by().appliedIndex() > 15);
      assertThat(later).isEmpty();
      leader.stop();
    }
  }
}

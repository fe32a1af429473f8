package raftkv.spring.lock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.lock.Locks.LONG_TTL;
import static raftkv.spring.lock.Locks.await;
import static raftkv.spring.lock.Locks.awaitKeys;
import static raftkv.spring.lock.Locks.inThread;
import static raftkv.spring.lock.Locks.passThrough;

import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.spring.lock.Locks.Call;
import raftkv.testing.KvCluster;

@Tag("long")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("LockNotBeforeTry") // Closing the registries releases all locks.
class LockOutageTest {
  private static final Duration SHORT_TTL = Duration.ofSeconds(3);

  private static KvClient connect(KvCluster cluster, Duration timeout) {
    return KvClient.connect(ClientConfig.of(cluster.endpoints()).withTimeout(timeout));
  }

  @Test
  void anOutageLosesTheLockAndWaitersOutlastIt() throws Exception {
    try (KvCluster cluster = KvCluster.start(1);
        KvClient client = connect(cluster, Duration.ofSeconds(2));
        KvLockRegistry here = new KvLockRegistry(client, "", SHORT_TTL);
        KvLockRegistry there = new KvLockRegistry(client, "", SHORT_TTL)) {
      KvLock lock = here.obtain("job");
      lock.lock();
      Fence fence = lock.fence();
      CompletableFuture<Void> lost = new CompletableFuture<>();
      fence.onLost(() -> lost.complete(null));
      cluster.kill(1);
      Call<Boolean> waiter = inThread(() -> there.obtain("other").tryLock(2, MINUTES));

      assertThat(here.obtain("free").tryLock()).isFalse();
      lost.get(1, MINUTES);
      assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);

      cluster.startNode(1);
      assertThat(waiter.result()).isTrue();
      lock.lock();
      assertThat(lock.fence().token()).isGreaterThan(fence.token());
    }
  }

  @Test
  void timeoutsAndInterruptsDoNotWaitForTheClientsTimeout() throws Exception {
    try (KvCluster cluster = KvCluster.builder().build();
        KvClient client = connect(cluster, LONG_TTL);
        KvLockRegistry locks = new KvLockRegistry(client, "", LONG_TTL)) {
      KvLock lock = locks.obtain("job");
      Call<String> waiter = inThread(() -> locks.executeLocked("other", () -> "ran"));
      assertThat(lock.tryLock(10, MILLISECONDS)).isFalse();
      waiter.thread().interrupt();
      assertThatThrownBy(waiter::result).hasCauseInstanceOf(InterruptedException.class);
      await().until(() -> locks.size() == 0);

      cluster.startNode(1);
      assertThat(passThrough(lock)).isPositive();
      assertThat(passThrough(locks.obtain("other"))).isPositive();
    }
  }

  @Test
  void holderAndWaiterSurviveTheLeadersDeath() throws Exception {
    try (KvCluster cluster = KvCluster.start(3);
        KvClient client = connect(cluster, Duration.ofMinutes(1));
        KvLockRegistry here = new KvLockRegistry(client, "", LONG_TTL);
        KvLockRegistry there = new KvLockRegistry(client, "", LONG_TTL)) {
      KvLock lock = here.obtain("job");
      lock.lock();
      long token = lock.fence().token();
      Call<Long> waiter = inThread(() -> passThrough(there.obtain("job")));
      awaitKeys(client, lock, 2);

      cluster.kill(cluster.leader());
      lock.unlock();
      assertThat(waiter.result()).isGreaterThan(token);
    }
  }
}

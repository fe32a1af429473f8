package raftkv.spring.lock;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.PageRequest;
import raftkv.client.ReadMode;
import raftkv.testing.KvCluster;
import raftkv.testing.KvClusterExtension;

/** What the tests of this package share. */
final class Locks {
  /** Longer than any test, so that a key which disappears was deleted. */
  static final Duration LONG_TTL = Duration.ofHours(1);

  private Locks() {}

  /** A call that runs on a thread of its own. */
  record Call<T>(Thread thread, FutureTask<T> task) {
    T result() throws Exception {
      return task.get(1, TimeUnit.MINUTES);
    }
  }

  static KvClusterExtension oneNode() {
    return new KvClusterExtension(
        KvCluster.builder()
            .client(config -> KvClient.connect(config.withTimeout(Duration.ofMinutes(1)))));
  }

  static <T> Call<T> inThread(Callable<T> action) {
    FutureTask<T> task = new FutureTask<>(action);
    Thread thread = new Thread(task);
    thread.setDaemon(true);
    thread.start();
    return new Call<>(thread, task);
  }

  /** Locks and unlocks, and returns the token. */
  static long passThrough(KvLock lock) {
    lock.lock();
    try {
      return lock.fence().token();
    } finally {
      lock.unlock();
    }
  }

  static ConditionFactory await() {
    return Awaitility.await()
        .dontCatchUncaughtExceptions()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(5));
  }

  static List<KvEntry> keys(KvClient client, KvLock lock) {
    return client.list(PageRequest.of(lock.name() + "/"), ReadMode.LINEARIZABLE).entries();
  }

  static void awaitKeys(KvClient client, KvLock lock, int count) {
    await().untilAsserted(() -> assertThat(keys(client, lock)).hasSize(count));
  }

  static void deleteHolder(KvClient client, KvLock lock) {
    assertThat(client.delete(client.leaderOf(lock.name()).key()).found()).isTrue();
  }
}

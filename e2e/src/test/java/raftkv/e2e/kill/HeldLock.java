package raftkv.e2e.kill;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import raftkv.client.KvClient;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.e2e.cluster.Cluster;

/** One client holds a lock for a whole run, and another one waits for it. */
final class HeldLock implements AutoCloseable {
  private static final String NAME = "held-by-kv-client";
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final KvClient holder;
  private final KvClient waiter;
  private final Lock lock;
  private final FutureTask<Lock> next;

  HeldLock(Cluster cluster, Duration ttl) {
    LockOptions options = LockOptions.DEFAULT.withTtl(ttl);
    holder = cluster.connect(TIMEOUT);
    waiter = cluster.connect(TIMEOUT);
    lock = requireNonNull(holder.tryLock(NAME, options));
    next = new FutureTask<>(() -> requireNonNull(waiter.tryLock(NAME, options)));
    new Thread(next, "lock-waiter").start();
  }

  /** Checks that the lock was never lost, and that the waiter gets it only now. */
  void releaseAndCheck() throws InterruptedException, ExecutionException, TimeoutException {
    assertThat(lock.isHeld()).as("the lock is still held").isTrue();
    assertThat(holder.get(lock.key()).entry()).as("the key of the lock").isNotNull();
    if (next.isDone()) {
      throw new AssertionError("the waiter got the lock too, with token " + next.get().token());
    }
    lock.close();
    try (Lock passedOn = next.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      assertThat(passedOn.token()).isGreaterThan(lock.token());
    }
  }

  @Override
  public void close() {
    waiter.close();
    holder.close();
  }
}

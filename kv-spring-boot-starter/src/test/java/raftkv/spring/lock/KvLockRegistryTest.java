package raftkv.spring.lock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.spring.lock.Locks.LONG_TTL;
import static raftkv.spring.lock.Locks.await;
import static raftkv.spring.lock.Locks.awaitKeys;
import static raftkv.spring.lock.Locks.deleteHolder;
import static raftkv.spring.lock.Locks.inThread;
import static raftkv.spring.lock.Locks.keys;
import static raftkv.spring.lock.Locks.passThrough;

import java.lang.Thread.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;
import raftkv.client.KvException;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.Txn;
import raftkv.client.TxnOperation;
import raftkv.spring.lock.Locks.Call;
import raftkv.testing.KvClusterExtension;

/** Two registries stand for two processes. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("LockNotBeforeTry") // Closing the registries releases all locks.
class KvLockRegistryTest {
  @RegisterExtension static final KvClusterExtension KV = Locks.oneNode();

  private KvClient client;
  private String prefix;
  private KvLockRegistry here;
  private KvLockRegistry there;
  private KvLock lock;
  private KvLock rival;

  @BeforeEach
  void open(TestInfo test) {
    client = KV.client();
    prefix = test.getTestMethod().orElseThrow().getName() + "/";
    here = new KvLockRegistry(client, prefix, LONG_TTL);
    there = new KvLockRegistry(client, prefix, LONG_TTL);
    lock = here.obtain("job");
    rival = there.obtain("job");
  }

  @AfterEach
  void close() {
    here.close();
    there.close();
  }

  private boolean write(Fence fence) {
    return client.txn(Txn.when(fence.guard()).then(TxnOperation.put("out", "x"))).succeeded();
  }

  @Test
  void excludesOtherRegistriesAndThePlainClient() {
    assertThat(lock.tryLock()).isTrue();
    long token = lock.fence().token();
    assertThat(rival.tryLock()).isFalse();
    LockOptions noWait = new LockOptions(LONG_TTL, Duration.ZERO);
    assertThat(client.tryLock(prefix + "job", noWait)).isNull();
    lock.unlock();

    try (Lock plain = client.tryLock(prefix + "job", noWait.withPatience(LONG_TTL))) {
      assertThat(plain.token()).isGreaterThan(token);
      assertThat(lock.tryLock()).isFalse();
    }
  }

  @Test
  void isReentrantThroughAnyObjectOfTheSameName() throws Exception {
    lock.lock();
    Fence fence = lock.fence();
    KvLock same = here.obtain("job");
    assertThat(same).isEqualTo(lock).isNotEqualTo(rival);
    assertThat(same.tryLock()).isTrue();
    assertThat(same.tryLock(0, MILLISECONDS)).isTrue();
    assertThat(same.fence()).isSameAs(fence);

    same.unlock();
    same.unlock();
    assertThat(write(fence)).isTrue();
    lock.unlock();
    assertThat(keys(client, lock)).isEmpty();
    assertThat(fence.isHeld()).isFalse();
    assertThat(write(fence)).isFalse();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  @Test
  void belongsToOneThread() throws Exception {
    assertThat(lock.fenceIfHeld()).isEmpty();
    lock.lock();
    Fence fence = lock.fence();
    inThread(
            () -> {
              assertThat(lock.tryLock()).isFalse();
              assertThat(lock.tryLock(10, MILLISECONDS)).isFalse();
              assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
              assertThatThrownBy(lock::fence).isInstanceOf(IllegalMonitorStateException.class);
              return assertThat(lock.fenceIfHeld()).containsSame(fence);
            })
        .result();
    assertThat(write(fence)).isTrue();
  }

  @Test
  void aTimedWaitEndsWithTheTimeOrTheLock() throws Exception {
    rival.lock();
    long start = System.nanoTime();
    assertThat(lock.tryLock(50, MILLISECONDS)).isFalse();
    assertThat(System.nanoTime() - start).isGreaterThanOrEqualTo(MILLISECONDS.toNanos(50));
    assertThat(lock.tryLock(Long.MIN_VALUE, MINUTES)).isFalse();
    awaitKeys(client, lock, 1);

    Call<Boolean> waiter = inThread(() -> lock.tryLock(Long.MAX_VALUE, MINUTES));
    awaitKeys(client, lock, 2);
    rival.unlock();
    assertThat(waiter.result()).isTrue();
  }

  @Test
  void anInterruptedWaiterLeavesNothingBehind() {
    rival.lock();
    Call<String> waiter = inThread(() -> here.executeLocked("job", () -> "ran"));
    awaitKeys(client, lock, 2);
    waiter.thread().interrupt();
    assertThatThrownBy(waiter::result).hasCauseInstanceOf(InterruptedException.class);
    awaitKeys(client, lock, 1);
    await().until(() -> here.size() == 0);
  }

  @Test
  void lockAndUnlockKeepAnInterruptAndTheirPlace() throws Exception {
    rival.lock();
    Call<Long> waiter =
        inThread(() -> {
          long token = passThrough(lock);
          assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
          return token;
        });
    awaitKeys(client, lock, 2);
    long place = keys(client, lock).stream().mapToLong(KvEntry::createIndex).max().orElseThrow();
    waiter.thread().interrupt();
    rival.unlock();
    assertThat(waiter.result()).isEqualTo(place);
    assertThat(keys(client, lock)).isEmpty();
  }

  @Test
  void theOwnerLearnsOfALossAndCanLockAgain() throws Exception {
    lock.lock();
    lock.lock();
    Fence fence = lock.fence();
    CompletableFuture<Boolean> wroteInCallback = new CompletableFuture<>();
    fence.onLost(() -> {
      throw new IllegalStateException("a broken callback");
    });
    fence.onLost(() -> wroteInCallback.complete(write(fence)));
    deleteHolder(client, lock);

    assertThat(wroteInCallback.get(1, MINUTES)).isFalse();
    assertThat(fence.isHeld()).isFalse();
    assertThat(lock.fenceIfHeld()).isEmpty();
    assertThatThrownBy(lock::tryLock).isInstanceOf(ConcurrentModificationException.class);
    lock.unlock();
    assertThatThrownBy(lock::unlock)
        .isInstanceOf(ConcurrentModificationException.class)
        .hasMessageContaining(lock.name());
    assertThat(inThread(() -> passThrough(lock)).result()).isGreaterThan(fence.token());
    await().until(() -> here.size() == 0);
  }

  @Test
  void onlyALossRunsCallbacksEvenLateOnes() throws Exception {
    BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    lock.lock();
    lock.fence().onLost(() -> calls.add("unlocked"));
    lock.unlock();

    lock.lock();
    Fence fence = lock.fence();
    deleteHolder(client, lock);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    fence.onLost(() -> calls.add("lost"));
    assertThat(calls.poll(1, MINUTES)).isEqualTo("lost");
  }

  @Test
  void aWaiterThatLosesItsKeyQueuesAgain() throws Exception {
    rival.lock();
    Call<Long> waiter = inThread(() -> passThrough(lock));
    awaitKeys(client, lock, 2);
    long holder = rival.fence().token();
    KvEntry waiting =
        keys(client, lock).stream().filter(key -> key.createIndex() > holder).findAny().get();
    client.delete(waiting.key());
    awaitKeys(client, lock, 2);
    rival.unlock();
    assertThat(waiter.result()).isGreaterThan(waiting.createIndex());
  }

  @Test
  void namesAreIndependentAndForgottenWhenUnused() {
    List<KvLock> locks = Stream.of("a/b", "a%2Fb", "a/", "a", "ä").map(here::obtain).toList();
    assertThat(here.size()).isZero();
    assertThat(locks).allMatch(KvLock::tryLock);
    assertThat(locks.get(0).name()).isEqualTo(prefix + "a%2Fb");
    assertThat(there.obtain("a").tryLock()).isFalse();
    locks.forEach(KvLock::unlock);
    await().until(() -> here.size() == 0 && there.size() == 0);
  }

  @Test
  void badNamesFailInsteadOfWaiting() {
    assertThatThrownBy(() -> here.obtain(7)).hasMessageContaining("non-empty String");
    assertThatThrownBy(() -> here.obtain("")).hasMessageContaining("non-empty String");
    assertThatThrownBy(here.obtain("x".repeat(100_000))::lock)
        .isInstanceOf(CannotAcquireLockException.class)
        .hasCauseInstanceOf(KvException.class);
    await().until(() -> here.size() == 0);
  }

  @Test
  void threadsOfTwoRegistriesTakeTurns() throws Exception {
    List<Long> tokens = new ArrayList<>();
    List<Call<Object>> calls = new ArrayList<>();
    for (KvLock each : List.of(lock, lock, rival, rival)) {
      calls.add(inThread(() -> recordTokens(each, tokens)));
    }
    for (Call<Object> call : calls) {
      call.result();
    }
    assertThat(tokens).hasSize(20).isSorted().doesNotHaveDuplicates();
  }

  private Object recordTokens(KvLock each, List<Long> tokens) {
    for (int i = 0; i < 5; i++) {
      each.lock();
      try {
        assertThat(client.leaderOf(each.name()).createIndex()).isEqualTo(each.fence().token());
        tokens.add(each.fence().token());
      } finally {
        each.unlock();
      }
    }
    return tokens;
  }

  @Test
  void closingReleasesHoldersAndWaiters() throws Exception {
    lock.lock();
    CompletableFuture<Void> lost = new CompletableFuture<>();
    lock.fence().onLost(() -> lost.complete(null));
    there.obtain("other").lock();
    KvLock other = here.obtain("other");
    Call<Long> waiter = inThread(() -> passThrough(other));
    awaitKeys(client, other, 2);

    here.close();
    assertThat(keys(client, lock)).isEmpty();
    assertThat(keys(client, other)).hasSize(1);
    lost.get(1, MINUTES);
    assertThatThrownBy(waiter::result).hasCauseInstanceOf(CannotAcquireLockException.class);
    assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
    assertThatThrownBy(lock::lock).hasMessageContaining("the registry is closed");
  }

  @Test
  void closingEndsTheWaitForAnOwnerInTheSameProcess() {
    lock.lock();
    List<Call<Long>> waiters =
        List.of(inThread(() -> passThrough(lock)), inThread(() -> passThrough(lock)));
    await().until(() -> waiters.stream().allMatch(w -> w.thread().getState() == State.WAITING));

    here.close();
    for (Call<Long> waiter : waiters) {
      assertThatThrownBy(waiter::result).hasCauseInstanceOf(CannotAcquireLockException.class);
    }
  }

  @Test
  void leadershipMovesAfterALossAndBackAfterAStop() {
    List<String> first = new CopyOnWriteArrayList<>();
    List<String> second = new CopyOnWriteArrayList<>();
    LockRegistryLeaderInitiator one = initiator(here, first);
    LockRegistryLeaderInitiator two = initiator(there, second);
    // The second waits in the queue without a break, so it is next.
    two.setHeartBeatMillis(LONG_TTL.toMillis());
    try {
      one.start();
      await().until(() -> first.contains("granted"));
      long token = lock.fenceIfHeld().orElseThrow().token();
      two.start();
      awaitKeys(client, lock, 2);
      assertThat(second).isEmpty();

      deleteHolder(client, lock);
      await().until(() -> first.contains("revoked") && second.contains("granted"));
      assertThat(one.getContext().isLeader()).isFalse();
      assertThat(rival.fenceIfHeld().orElseThrow().token()).isGreaterThan(token);

      two.stop();
      await().until(() -> first.size() == 3 && second.size() == 2);
      assertThat(first).containsExactly("granted", "revoked", "granted");
    } finally {
      one.stop();
      two.stop();
    }
  }

  private static LockRegistryLeaderInitiator initiator(KvLockRegistry locks, List<String> events) {
    DefaultCandidate candidate =
        new DefaultCandidate("id", "job") {
          @Override
          public void onGranted(Context context) {
            events.add("granted");
          }

          @Override
          public void onRevoked(Context context) {
            events.add("revoked");
          }
        };
    LockRegistryLeaderInitiator initiator = new LockRegistryLeaderInitiator(locks, candidate);
    initiator.setApplicationEventPublisher(event -> {});
    initiator.setHeartBeatMillis(20);
    return initiator;
  }
}

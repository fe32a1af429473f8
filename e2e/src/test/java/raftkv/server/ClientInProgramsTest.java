package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Flow;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import raftkv.client.AsyncKv;
import raftkv.client.ClientConfig;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.KvValue;
import raftkv.client.Lease;
import raftkv.client.LeaseInfo;
import raftkv.client.Lock;
import raftkv.client.LockOptions;
import raftkv.client.ReadMode;
import raftkv.client.Turn;
import raftkv.client.Watch;
import raftkv.client.WatchBatch;
import raftkv.client.WatchOptions;
import raftkv.client.session.Outcome;
import raftkv.testing.KvCluster;

/** kv-client in programs that pass bad arguments, block or throw in callbacks, and shut down. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ClientInProgramsTest {
  /** Longer than a test, so that no expiry cleans up after the client. */
  private static final LockOptions OPTIONS = LockOptions.DEFAULT.withTtl(Duration.ofMinutes(10));

  private static final KvValue VALUE = KvValue.of("value");

  private final KvCluster cluster = KvCluster.start(1);
  private final KvClient observer = cluster.client();
  private final List<KvClient> clients = new ArrayList<>();

  @AfterEach
  void closeClients() {
    clients.forEach(KvClient::close);
    clients.clear();
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  @Test
  void blockingCallsInACallbackHaveNoEffect() {
    KvClient client = connect();
    List<Throwable> thrown = new CopyOnWriteArrayList<>();

    onClientThread(
            client,
            () -> {
              thrown.add(catchThrowable(() -> client.lock("refused")));
              thrown.add(catchThrowable(() -> client.put("refused/key", "value")));
              thrown.add(catchThrowable(() -> client.async().get("key", ReadMode.STALE).join()));
            })
        .join();
    lock(client, "later").close();

    assertThat(thrown).hasSize(3).hasOnlyElementsOfType(IllegalStateException.class);
    assertThat(queue("refused")).isZero();
  }

  @Test
  void badKeysAreRefusedAtOnceAndDelayNoOtherWrite() {
    AsyncKv kv = connect().async();

    assertThatThrownBy(() -> kv.put(null, VALUE)).isInstanceOf(NullPointerException.class);
    for (String half : List.of("a\ud83d", "a\ude00", "\ude00\ud83d", "\udcff\ud83dx")) {
      assertThatThrownBy(() -> kv.put(half, VALUE)).hasMessageContaining("surrogate");
      assertThatThrownBy(() -> kv.lock(half, OPTIONS)).hasMessageContaining("surrogate");
      assertThatThrownBy(() -> kv.watch(KeyRange.between("\udcff", half), WatchOptions.NOW))
          .hasMessageContaining("surrogate");
    }
    IntStream.range(0, 300)
        .mapToObj(i -> kv.put("valid/\ud83d\udc80\udcff" + i, VALUE))
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(queue("valid")).isEqualTo(300);
  }

  /** {@code System.exit} in a callback never returns, and its shutdown hooks use the client. */
  @Test
  @Tag("long")
  void everyWaitEndsWhileACallbackBlocksTheClient() throws Exception {
    KvClient client = connect(config().withTimeout(Duration.ofSeconds(5)));
    Lock lock = lock(client, "exiting");
    Watch watch = client.watch(KeyRange.key("quiet"), WatchOptions.NOW);
    CompletableFuture<Void> unblock = new CompletableFuture<>();
    CountDownLatch blocked = new CountDownLatch(1);
    var _ =
        onClientThread(
            client,
            () -> {
              blocked.countDown();
              unblock.join();
            });
    blocked.await();
    try {
      List<FutureTask<?>> calls =
          List.of(
              inThread(() -> client.put("exiting/late", "value")),
              inThread(() -> client.cluster().compact(1).get()),
              inThread(() -> client.lock("exiting")));
      lock.close();
      for (FutureTask<?> call : calls) {
        assertThatThrownBy(call::get)
            .rootCause()
            .isInstanceOfSatisfying(
                KvException.class, why -> assertThat(why.outcome()).isEqualTo(Outcome.NOT_APPLIED))
            .hasMessageContaining("a callback may be blocking");
      }

      client.close();

      assertThatThrownBy(watch::next).hasMessage("the client was closed");
    } finally {
      unblock.complete(null);
    }
  }

  @Test
  void lockCanBeClosedFromItsOwnEnd() {
    Lock lock = lock(connect(), "reentered");
    CompletableFuture<Void> callback = lock.end().thenRun(lock::close);

    lock.close();

    assertThat(callback).isCompleted();
    assertThat(queue("reentered")).isZero();
  }

  @Test
  void subscriberThatThrowsIsToldAndEndsAlone() throws Exception {
    KvClient client = connect();
    WatchOptions from = WatchOptions.from(client.put("published", "1").modIndex());
    Flow.Publisher<WatchBatch> publisher = client.async().watch(KeyRange.key("published"), from);
    Watch other = client.watch(KeyRange.key("published"), from);
    Thrower subscriber = new Thrower();

    publisher.subscribe(subscriber);

    assertThat(subscriber.error.join()).hasMessage("in onNext");
    client.put("published", "2");
    await()
        .until(
            () -> other.next().events().stream().anyMatch(event -> event.entry().version() == 2));
    client.close();
    assertThat(subscriber.calls).hasValue(2);
  }

  @Test
  void subscriberThatThrowsOnCloseDoesNotStopTheClose() {
    KvClient client = connect();
    Thrower subscriber = new Thrower();
    client.async().watch(KeyRange.key("quiet"), WatchOptions.NOW).subscribe(subscriber);
    Lock lock = lock(client, "held");

    client.close();

    assertThat(subscriber.error.join()).hasMessage("the client was closed");
    assertThat(lock.end().join()).isEqualTo(Lease.End.CLOSED);
    assertThat(queue("held")).as("a held lock is left to expire").isEqualTo(1);
  }

  @Test
  void errorOfThePasswordSupplierFailsOnlyThatLogin() {
    AtomicBoolean first = new AtomicBoolean(true);
    Supplier<String> password =
        () -> {
          if (first.getAndSet(false)) {
            throw new AssertionError("no vault");
          }
          return "secret";
        };
    try (KvClient client = KvClient.builder(config()).credentials("app", password).connect()) {
      assertThatThrownBy(() -> client.get("key")).hasMessageContaining("no vault");
      assertThat(client.get("key").found()).isFalse();
    }
  }

  @Test
  void closingLeavesAllQueuesAndFinishesReleases() {
    observer.put("busy/holder", "blocks the queue");
    KvClient client = connect();
    assertThat(client.tryLock("busy", OPTIONS.withPatience(Duration.ZERO))).isNull();
    Turn<Lock> waiter = client.async().lock("busy", OPTIONS);
    await().until(() -> waiter.blocker() != null);
    var _ = lock(client, "released").release();

    client.close();

    assertThatThrownBy(waiter::join).hasMessageContaining("closed");
    await().until(() -> queue("busy") == 1 && queue("released") == 0);
  }

  @Test
  void leaseThatNobodyReceivesIsRevoked() {
    KvClient client = connect();
    Duration ttl = Duration.ofMinutes(77);

    onClientThread(client, () -> client.async().openLease(ttl).cancel(false)).join();
    lock(client, "later").close();

    await()
        .until(() ->
            Arrays.stream(observer.leases().list().join())
                .mapToObj(id -> observer.leases().info(id).thenApply(LeaseInfo::ttl))
                .noneMatch(found -> found.exceptionally(gone -> Duration.ZERO).join().equals(ttl)));
  }

  @Test
  void interruptEndsAnInterruptibleWaitAndLeavesTheQueue() throws Exception {
    observer.put("interrupted/holder", "blocks the queue");
    KvClient client = connect();
    List<Callable<?>> waits =
        List.of(
            () -> client.lockInterruptibly("interrupted", OPTIONS),
            () -> client.electInterruptibly("interrupted", VALUE, OPTIONS));
    for (Callable<?> wait : waits) {
      FutureTask<?> task = new FutureTask<>(wait);
      Thread thread = new Thread(task);
      thread.start();
      await().until(() -> queue("interrupted") == 2);

      thread.interrupt();

      assertThatThrownBy(task::get).hasCauseInstanceOf(InterruptedException.class);
      await().until(() -> queue("interrupted") == 1);
    }
  }

  @Test
  void otherMethodsIgnoreAnInterruptAndKeepIt() {
    KvClient client = connect();
    Thread.currentThread().interrupt();

    lock(client, "uninterrupted").close();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(queue("uninterrupted")).isZero();
  }

  @Test
  @SuppressWarnings("UndefinedEquals") // the identity is meant
  void pollingForTheEndKeepsNoFutures() {
    Lock lock = lock(connect(), "polled");
    CompletableFuture<Lease.End> early = lock.end();
    Set<CompletableFuture<Lease.End>> polled = new HashSet<>();

    IntStream.range(0, 100_000).forEach(i -> polled.add(lock.end()));
    CompletableFuture<Object> late = CompletableFuture.anyOf(lock.end());
    lock.end().cancel(false);
    lock.close();

    assertThat(polled.size()).isLessThan(100);
    assertThat(early).isCompletedWithValue(Lease.End.CLOSED);
    assertThat(late).isCompletedWithValue(Lease.End.CLOSED);
  }

  @Test
  @Tag("long")
  @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void waitersBeyondTheLimitWaitInTheClientAndAllAreServed() {
    observer.put("crowded/holder", "blocks the queue");
    KvClient client = connect();
    List<Turn<Lock>> turns =
        IntStream.range(0, 300).mapToObj(i -> client.async().lock("crowded", OPTIONS)).toList();
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> turns.stream().limit(250).allMatch(turn -> turn.blocker() != null));

    assertThat(client.tryLock("crowded", OPTIONS.withPatience(Duration.ZERO))).isNull();
    assertThat(queue("crowded")).isEqualTo(1 + 250);

    List<CompletableFuture<Void>> served =
        turns.stream().map(turn -> turn.thenCompose(Lock::release)).toList();
    observer.delete("crowded/holder");
    served.forEach(CompletableFuture::join);
    assertThat(queue("crowded")).isZero();
  }

  private ClientConfig config() {
    return ClientConfig.of(cluster.endpoints()).withTimeout(Duration.ofMinutes(2));
  }

  private KvClient connect() {
    return connect(config());
  }

  private KvClient connect(ClientConfig config) {
    KvClient client = KvClient.connect(config);
    clients.add(client);
    return client;
  }

  private static Lock lock(KvClient client, String name) {
    return Objects.requireNonNull(client.tryLock(name, OPTIONS));
  }

  private long queue(String name) {
    return observer.count(name + "/", ReadMode.LINEARIZABLE).count();
  }

  /** Runs a callback for the loss of a lock. The observer's delete causes it. */
  private CompletableFuture<Void> onClientThread(KvClient client, Runnable callback) {
    Lock lock = lock(client, "trigger");
    CompletableFuture<Void> done = new CompletableFuture<>();
    var _ = lock.end().thenRun(callback).whenComplete((none, failure) -> done.complete(null));
    observer.delete(lock.key());
    return done;
  }

  private static FutureTask<?> inThread(Callable<?> call) {
    FutureTask<?> task = new FutureTask<>(call);
    new Thread(task).start();
    return task;
  }

  private static final class Thrower implements Flow.Subscriber<WatchBatch> {
    final CompletableFuture<Throwable> error = new CompletableFuture<>();
    final AtomicInteger calls = new AtomicInteger();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(WatchBatch batch) {
      calls.incrementAndGet();
      throw new IllegalStateException("in onNext");
    }

    @Override
    public void onError(Throwable why) {
      calls.incrementAndGet();
      error.complete(why);
      throw new IllegalStateException("in onError");
    }

    @Override
    public void onComplete() {
      calls.incrementAndGet();
    }
  }
}

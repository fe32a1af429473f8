package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static raftkv.client.fake.BusyMachine.TIMEOUT;
import static raftkv.client.fake.Treatment.answer;

import io.grpc.Status.Code;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.FakeStore;
import raftkv.client.fake.FakeWatch;
import raftkv.client.fake.Refusal;
import raftkv.client.fake.Treatment;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.WatchResponse;

/** The cache against fake nodes. */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CacheTest {
  /** With this interval, a cache sends only the requests that the test provokes. */
  private static final Duration NEVER = Duration.ofDays(1);

  private static final Duration OFTEN = Duration.ofMillis(10);

  private final Fixture fixture = new Fixture();
  private final FakeNode node = fixture.cluster().node(1);
  private final FakeStore store = fixture.cluster().store();
  private final KvClient client = fixture.clientFor(TIMEOUT, 1);
  private final KvClient writer =
      KvClient.connect(
          ClientConfig.of(List.of(fixture.cluster().node(2).endpoint())).withTimeout(TIMEOUT));
  private final Recorder recorder = new Recorder();
  private final Logger logger = Logger.getLogger(KvCache.class.getName());
  private final List<String> log = new CopyOnWriteArrayList<>();

  @BeforeEach
  void fill() {
    logger.setFilter(line -> !log.add(line.getLevel() + " " + line.getMessage()));
    client.put("c/a", "1");
    client.put("c/b", "1");
    client.put("other", "1");
  }

  @AfterEach
  void stop() {
    writer.close();
    fixture.close();
    logger.setFilter(null);
  }

  @Test
  void listsThenFollowsChanges() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);
    CacheView first = cache.view();

    client.put("c/a", "2");
    assertThat(recorder.next()).isEqualTo("c/a:1>2");
    client.delete("c/b");
    assertThat(recorder.next()).isEqualTo("c/b:1>-");

    assertThat(cache.view().index()).isEqualTo(5);
    assertThat(cache.view().get("c/a")).isEqualTo(client.get("c/a").entry());
    assertThat(cache.view().get("c/b")).isNull();
    assertThat(first.index()).isEqualTo(3);
    assertThat(first).extracting(KvEntry::key).containsExactly("c/a", "c/b");
  }

  @Test
  void aClosedCacheCanBeCollectedAtOnce() {
    awaitCollection(closed(client.cache("c/")));
  }

  @Test
  void aCacheThatIsClosedWhileItsWatchPausesCanBeCollectedAtOnce() {
    List<String> trace = new CopyOnWriteArrayList<>();
    KvClient traced =
        fixture.connect(
            ClientConfig.of(List.of(node.endpoint())).withTimeout(TIMEOUT).withTrace(trace::add));
    WeakReference<KvCache> cache = new WeakReference<>(traced.cache("c/"));
    lastWatch()
        .end(Refusal.of(Code.UNAVAILABLE, "NOT_READY").retryAfterMillis(600_000).exception());
    await().until(() -> trace.stream().anyMatch(line -> line.contains("the watch ended")));

    awaitCollection(closed(Objects.requireNonNull(cache.get())));
  }

  private static WeakReference<KvCache> closed(KvCache cache) {
    cache.close();
    return new WeakReference<>(cache);
  }

  /** Gives up before the watch's timer would have fired. */
  private static void awaitCollection(WeakReference<KvCache> cache) {
    await()
        .atMost(Duration.ofNanos(ResumingWatch.SILENCE_NANOS).minusSeconds(1))
        .until(() -> {
          System.gc();
          return cache.refersTo(null);
        });
  }

  @Test
  void theFirstCallOfAListenerComesEvenWithoutKeys() throws InterruptedException {
    client.cache("none/").addListener(recorder);

    assertThat(recorder.next()).isEmpty();
  }

  @Test
  void allPagesAreReadAtOneIndex() {
    putThousandKeys();
    long index = store.index();

    KvCache cache = cacheWithBetweenPages(() -> store.deleteNow("c/b"));

    assertThat(listedIndexes()).containsExactly(0L, index, index);
    assertThat(lastWatch().request().getFromIndex()).isEqualTo(index + 1);
    await().until(() -> cache.view().size() == 1_001);
  }

  @Test
  void aListStartsAgainIfItsIndexIsCompactedBetweenPages() {
    putThousandKeys();
    long index = store.index();
    Runnable compact = () -> store.compact(store.deleteNow("c/1000"));

    CacheView view = cacheWithBetweenPages(compact).view();

    assertThat(listedIndexes()).containsExactly(0L, index, index, 0L, index + 1, index + 1);
    assertThat(view.size()).isEqualTo(1_001);
    assertThat(view.get("c/1000")).isNull();
  }

  @Test
  void theStartGivesUpIfEveryListIsCompacted() {
    store.compact(Long.MAX_VALUE);
    KvClient impatient = fixture.clientFor(Duration.ofMillis(200), 1);

    assertThat(fixture.failureOf(() -> impatient.cache("c/")).reason())
        .isIn(KvException.COMPACTED, KvException.DEADLINE, "NO_ANSWER", "NOT_CONNECTED");
  }

  @Test
  void anErrorAtTheStartIsThrown() {
    node.next(Treatment.refuse(Refusal.of(Code.UNAVAILABLE, KvException.LEVEL_TOO_LOW)));
    assertThat(fixture.failureOf(() -> client.cache("c/")).reason())
        .isEqualTo(KvException.LEVEL_TOO_LOW);

    client.close();
    assertThat(fixture.failureOf(() -> client.cache("c/")).reason()).isEqualTo(KvException.CLOSED);
  }

  @Test
  void afterACompactionOnlyTheDifferencesAreReported() throws InterruptedException {
    listenedCache(NEVER);
    client.put("c/same", "1");
    assertThat(recorder.next()).isEqualTo("c/same:->1");

    node.stop();
    writer.delete("c/a");
    writer.put("c/b", "2");
    store.compact(writer.put("c/c", "1").modIndex());
    node.restart();

    assertThat(recorder.next()).isEqualTo("c/a:1>- c/b:1>2 c/c:->1");
    writer.put("c/d", "1");
    assertThat(recorder.next()).isEqualTo("c/d:->1");
  }

  @Test
  void aRevisionInSeveralMessagesIsPublishedWholeOrNotAtAll() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);
    FakeWatch broken = lastWatch();
    // From now on, only the test sends messages.
    node.hang();

    broken.send(deletionAt4("c/a").setMore(true));
    broken.end(Refusal.of(Code.UNAVAILABLE, "NOT_READY").exception());
    await().until(() -> node.watches().size() == 2);
    assertThat(cache.view().index()).isEqualTo(3);
    assertThat(cache.view().size()).isEqualTo(2);

    lastWatch().send(deletionAt4("c/a").setMore(true));
    lastWatch().send(deletionAt4("c/b"));
    assertThat(recorder.next()).isEqualTo("c/a:1>- c/b:1>-");
  }

  @Test
  void awaitIndexAlsoReachesAWriteOutsideThePrefix() throws InterruptedException {
    KvCache cache = client.cache("c/", NEVER);

    long inside = client.put("c/a", "2").modIndex();
    assertThat(cache.awaitIndex(inside, TIMEOUT).get("c/a")).isEqualTo(client.get("c/a").entry());
    long outside = client.put("other", "2").modIndex();
    assertThat(cache.awaitIndex(outside, TIMEOUT).index()).isEqualTo(outside);

    assertThatThrownBy(() -> cache.awaitIndex(99, Duration.ofMillis(1)))
        .hasMessage("the cache of \"c/\" is at index 5, and did not reach 99");
    long later = client.put("other", "3").modIndex();
    assertThat(cache.awaitIndex(later, TIMEOUT).index()).isEqualTo(later);
  }

  @Test
  void continuousCallsOfAwaitIndexDoNotPostponeTheCheck() {
    KvCache cache = client.cache("c/", NEVER);
    long start = System.nanoTime();

    for (long index = 100; !isConfirmedAfter(cache, start); index++) {
      long future = index;
      assertThatThrownBy(() -> cache.awaitIndex(future, Duration.ofMillis(1)))
          .isInstanceOf(KvException.class);
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(TIMEOUT);
    }
  }

  @Test
  void anIdleCacheIsConfirmedWithoutNewStreamsOrCalls() throws InterruptedException {
    KvCache cache = listenedCache(OFTEN);

    awaitConfirmation(cache);
    awaitConfirmation(cache);

    assertThat(node.watches()).hasSize(1);
    assertThat(recorder.calls).isEmpty();
  }

  @Test
  void stalenessGrowsWhileNoNodeIsReachable() {
    KvCache cache = client.cache("c/", OFTEN);

    node.stop();
    long stopped = System.nanoTime();
    writer.put("c/a", "2");
    assertThat(isConfirmedAfter(cache, stopped)).isFalse();

    node.restart();
    awaitConfirmation(cache);
    assertThat(cache.view().get("c/a")).isEqualTo(writer.get("c/a").entry());
  }

  @Test
  void messagesOfANodeWithoutAQuorumDoNotCountAsCurrent() {
    KvCache cache = client.cache("c/", OFTEN);
    node.hang();
    long since = System.nanoTime();

    lastWatch().mark(10);
    await().until(() -> cache.view().index() == 10);
    assertThat(isConfirmedAfter(cache, since)).isFalse();
  }

  @Test
  void aWatchThatMissesChangesIsReplacedBeforeTheCacheCountsAsCurrent() {
    KvCache cache = client.cache("c/", OFTEN);

    lastWatch().forget();
    writer.put("c/a", "2");
    awaitConfirmation(cache);

    assertThat(cache.view().get("c/a")).isEqualTo(writer.get("c/a").entry());
  }

  @Test
  void aSlowListenerGetsMergedChangesAndDelaysNobody() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);
    CompletableFuture<Void> release = new CompletableFuture<>();
    Recorder slow = new Recorder();
    slow.afterCall = release::join;
    cache.addListener(slow);
    assertThat(slow.next()).isEqualTo("c/a:->1 c/b:->1");

    for (int i = 2; i <= 20; i++) {
      client.put("c/a", "" + i);
      assertThat(recorder.next()).isEqualTo("c/a:" + (i - 1) + ">" + i);
    }
    client.put("c/brief", "1");
    cache.awaitIndex(client.delete("c/brief").index(), TIMEOUT);
    release.complete(null);

    assertThat(slow.next()).isEqualTo("c/a:1>20");
  }

  @Test
  void aListenerThatThrowsIsLoggedAndContinues() throws InterruptedException {
    recorder.afterCall =
        () -> {
          client.get("listeners may make blocking calls");
          Thread.currentThread().interrupt();
          throw new AssertionError("from the listener");
        };
    listenedCache(NEVER);

    client.put("c/a", "2");

    assertThat(recorder.next()).isEqualTo("c/a:1>2");
    await().until(() -> log.size() == 2);
    assertThat(log).containsOnly("WARNING a listener of the cache of \"c/\" failed");
  }

  @Test
  void aRemovedListenerLosesItsThread() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);
    cache.addListener(recorder);

    cache.removeListener(recorder);
    client.put("c/a", "2");

    recorder.thread.join();
    assertThat(recorder.calls).isEmpty();
  }

  @Test
  void otherErrorsAreLoggedAndRetried() throws InterruptedException {
    KvCache cache = listenedCache(OFTEN);

    lastWatch().end(Refusal.of(Code.RESOURCE_EXHAUSTED, "TOO_MANY_STREAMS").exception());
    node.next(Treatment.refuse(Refusal.of(Code.OUT_OF_RANGE, "FUTURE_INDEX")));
    writer.put("c/a", "2");

    assertThat(recorder.next()).isEqualTo("c/a:1>2");
    await().until(() -> log.contains("INFO the cache of \"c/\" is up to date again"));
    assertThat(log.get(0)).startsWith("WARNING the cache of \"c/\" may be out of date");
    assertThat(cache.failure()).isNull();
  }

  @Test
  void aWatchThatCannotCatchUpIsLogged() {
    client.cache("c/", OFTEN);
    Runnable loseAChange =
        () -> {
          lastWatch().forget();
          store.deleteNow("c/a");
          node.hang();
        };

    node.next(Treatment.then(loseAChange, answer()));

    await().until(() -> node.watches().size() > 1 && !log.isEmpty());
    assertThat(log.get(0)).startsWith("WARNING the cache of \"c/\" may be out of date");
    lastWatch().send(deletionAt4("c/a"));
    await().until(() -> log.contains("INFO the cache of \"c/\" is up to date again"));
  }

  @Test
  void aRevokedPermissionStopsTheCache() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);

    lastWatch().end(Refusal.of(Code.PERMISSION_DENIED, KvException.PERMISSION_DENIED).exception());

    assertStopped(cache, KvException.PERMISSION_DENIED);
    assertThat(log).singleElement().asString().startsWith("SEVERE the cache of \"c/\" has stopped");
  }

  @Test
  void aReadFromAnotherClusterStopsTheCache() throws InterruptedException {
    KvCache cache = listenedCache(OFTEN);

    node.moveToAnotherCluster();

    assertStopped(cache, KvException.CLUSTER_MISMATCH);
  }

  @Test
  void aClusterThatIsBehindTheViewStopsTheCache() throws InterruptedException {
    KvCache cache = listenedCache(OFTEN);

    lastWatch().send(WatchResponse.newBuilder().setPrevIndex(3).setIndex(9));

    assertStopped(cache, KvException.CLUSTER_MISMATCH);
  }

  @Test
  void theWatchNamesTheClusterOfTheList() {
    client.cache("c/", NEVER);

    assertThat(lastWatch().request().getClusterId()).isEqualTo(client.get("k").by().clusterId());
  }

  @Test
  void closingTheClientStopsTheCache() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);

    client.close();

    assertStopped(cache, KvException.CLOSED);
    assertThat(log).isEmpty();
  }

  @Test
  void closingTheCacheWakesWaitersAndLeavesTheClientOpen() throws InterruptedException {
    KvCache cache = listenedCache(NEVER);
    Thread waiter = Thread.currentThread();
    CompletableFuture<Void> closing =
        CompletableFuture.runAsync(() -> {
          await().until(() -> waiter.getState() == Thread.State.TIMED_WAITING);
          cache.close();
        });

    assertThatThrownBy(() -> cache.awaitIndex(99, NEVER)).hasMessageContaining("was closed");

    closing.join();
    assertStopped(cache, KvException.CLOSED);
    assertThat(client.get("c/a").found()).isTrue();
  }

  private void assertStopped(KvCache cache, String reason) throws InterruptedException {
    assertThat(recorder.next()).isEqualTo(reason);
    recorder.thread.join();
    assertThat(Objects.requireNonNull(cache.failure()).reason()).isEqualTo(reason);
    assertThatThrownBy(() -> cache.awaitIndex(99, TIMEOUT)).isSameAs(cache.failure());
    assertThat(cache.view().size()).isEqualTo(2);
    await().until(() -> !lastWatch().isOpen());
  }

  private static void awaitConfirmation(KvCache cache) {
    long now = System.nanoTime();
    await().pollInterval(OFTEN).until(() -> isConfirmedAfter(cache, now));
  }

  /** The clock is read first, so a stall can only turn true into false. */
  private static boolean isConfirmedAfter(KvCache cache, long nanos) {
    long elapsed = System.nanoTime() - nanos;
    return cache.staleness().toNanos() < elapsed;
  }

  private void putThousandKeys() {
    for (int first = 1_000; first < 2_000; first += 100) {
      TxnOperation[] puts =
          IntStream.range(first, first + 100)
              .mapToObj(i -> TxnOperation.put("c/" + i, "1"))
              .toArray(TxnOperation[]::new);
      writer.txn(Txn.when().then(puts));
    }
  }

  private KvCache cacheWithBetweenPages(Runnable action) {
    node.next(answer(), answer(), Treatment.then(action, answer()));
    return client.cache("c/", NEVER);
  }

  private List<Long> listedIndexes() {
    return node.received().stream()
        .filter(ListRequest.class::isInstance)
        .map(request -> ((ListRequest) request).getAtIndex())
        .toList();
  }

  private FakeWatch lastWatch() {
    List<FakeWatch> watches = node.watches();
    return watches.get(watches.size() - 1);
  }

  private static WatchResponse.Builder deletionAt4(String key) {
    WatchResponse.Builder message = WatchResponse.newBuilder().setPrevIndex(3).setIndex(4);
    message.addEventsBuilder().setDeleted(true).getEntryBuilder().setKey(key).setModIndex(4);
    return message;
  }

  private KvCache listenedCache(Duration checkInterval) throws InterruptedException {
    KvCache cache = client.cache("c/", checkInterval);
    cache.addListener(recorder);
    assertThat(recorder.next()).isEqualTo("c/a:->1 c/b:->1");
    return cache;
  }

  /** Records each call as text, such as "key:old>new". */
  private static final class Recorder implements KvCache.Listener {
    final BlockingQueue<String> calls = new LinkedBlockingQueue<>();
    volatile Runnable afterCall = () -> {};
    volatile Thread thread = Thread.currentThread();

    @Override
    public void changed(CacheView view, List<WatchEvent> changes) {
      thread = Thread.currentThread();
      Runnable action = afterCall;
      calls.add(String.join(" ", changes.stream().map(Recorder::describe).toList()));
      action.run();
    }

    @Override
    public void stopped(KvException cause) {
      calls.add(cause.reason());
    }

    String next() throws InterruptedException {
      return calls.take();
    }

    private static String describe(WatchEvent change) {
      KvEntry before = change.previous();
      KvEntry after = change.entry();
      return change.key()
          + (before == null ? ":-" : ":" + before.value().toText())
          + (after == null ? ">-" : ">" + after.value().toText());
    }
  }
}

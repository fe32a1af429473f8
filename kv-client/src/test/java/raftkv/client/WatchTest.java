package raftkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import io.grpc.Status.Code;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.client.fake.FakeNode;
import raftkv.client.fake.FakeWatch;
import raftkv.client.fake.Refusal;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.WatchEvent;
import raftkv.proto.kv.v1.WatchResponse;

/** Watches: what they tell, and how they continue at another node. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class WatchTest {
  private final Fixture fixture = new Fixture();

  @AfterEach
  void stop() {
    fixture.close();
  }

  @Test
  void changesAreToldFromTheBeginningOfTheWatch() throws InterruptedException {
    fixture.client().put("a1", "before");
    Watch watch = fixture.client().watch(KeyRange.prefix("a"), WatchOptions.NOW.withPrevious());

    long put = fixture.client().put("a1", "after").modIndex();
    fixture.client().put("b", "not watched");
    fixture.client().delete("a1");

    WatchBatch first = watch.next();
    assertThat(first.index()).isEqualTo(put);
    assertThat(first.events()).hasSize(1);
    assertThat(first.events().get(0).previous()).isNotNull();
    assertThat(Objects.requireNonNull(first.events().get(0).entry()).value())
        .isEqualTo(KvValue.of("after"));
    raftkv.client.WatchEvent deleted = watch.next().events().get(0);
    assertThat(deleted.isDelete()).isTrue();
    assertThat(deleted.key()).isEqualTo("a1");
    assertThat(watch.next(Duration.ofMillis(50))).isNull();
    watch.close();
    await().until(() -> !node(1).watches().get(0).isOpen());
  }

  @Test
  void listAndWatchTogetherMissNothing() throws InterruptedException {
    fixture.client().put("a", "1");
    ListPage page = fixture.client().list(PageRequest.of(""), ReadMode.LINEARIZABLE);
    fixture.client().put("b", "2");

    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.from(page.index() + 1));

    assertThat(keys(watch, 1)).containsExactly("b");
  }

  @Test
  void watchContinuesAtAnotherNodeWithoutLossAndRepetition() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);
    fixture.client().put("a", "v");
    assertThat(keys(watch, 1)).containsExactly("a");
    fixture.cluster().lead(2, 2);

    node(1).stop();
    fixture.client().put("b", "v");
    fixture.client().put("c", "v");

    assertThat(keys(watch, 2)).containsExactly("b", "c");
    FakeWatch second = node(2).watches().get(0);
    assertThat(second.request().getFromIndex()).isEqualTo(2);
    assertThat(second.request().getClusterId()).isNotEmpty();
  }

  @Test
  void nodeThatStopsInOrderIsLeftToo() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);

    // The delay is for this node, not for the next.
    Refusal stopping = Refusal.of(Code.UNAVAILABLE, "NOT_READY").retryAfterMillis(600_000);
    node(1).watches().get(0).end(stopping.exception());
    fixture.client().put("a", "v");

    assertThat(keys(watch, 1)).containsExactly("a");
    assertThat(node(2).watches()).hasSize(1);
  }

  /** A node that has just started may not know yet that the cluster has the level. */
  @Test
  void nodeWithoutTheLevelIsLeft() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.from(1));
    endWithTooLowLevel(1);
    await().until(() -> node(2).watches().size() == 1);
    fixture.client().put("a", "v");
    assertThat(keys(watch, 1)).containsExactly("a");

    endWithTooLowLevel(2);
    endWithTooLowLevel(3);
    fixture.client().put("b", "v");

    assertThat(keys(watch, 1)).containsExactly("b");
  }

  @Test
  void clusterWithoutTheLevelRefusesTheWatch() {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.from(1));

    for (int id = 1; id <= 3; id++) {
      endWithTooLowLevel(id);
    }

    assertThat(fixture.failureOf(() -> nextOf(watch)).reason())
        .isEqualTo(KvException.LEVEL_TOO_LOW);
  }

  @Test
  void nodeWithoutAFreeStreamIsLeft() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.from(1));
    await().until(() -> node(1).watches().size() == 1);

    Refusal full = Refusal.of(Code.RESOURCE_EXHAUSTED, "TOO_MANY_STREAMS");
    node(1).watches().get(0).end(full.exception());
    fixture.client().put("a", "v");

    assertThat(keys(watch, 1)).containsExactly("a");
  }

  private void endWithTooLowLevel(int id) {
    await().until(() -> node(id).watches().size() == 1);
    node(id).watches().get(0).end(Refusal.of(Code.UNAVAILABLE, "LEVEL_TOO_LOW").exception());
  }

  /** A node that is cut off gets no changes, but keeps its streams open. */
  @Test
  void unreadyNodeIsLeftForOneThatServes() {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);

    node(2).turnUnready();
    node(1).turnUnready();

    await().until(() -> node(3).watches().size() == 1);
    assertThat(node(2).watches()).isEmpty();
    watch.close();
  }

  @Test
  void messagesThatBelongTogetherAreJoined() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);
    FakeWatch source = node(1).watches().get(0);

    source.send(message(0, 9, "a").setMore(true));
    source.send(message(0, 9, "b"));

    WatchBatch batch = watch.next();
    assertThat(batch.index()).isEqualTo(9);
    assertThat(batch.events()).extracting(raftkv.client.WatchEvent::key).containsExactly("a", "b");
  }

  /** The half of a batch is not told, because the next node sends the whole. */
  @Test
  void incompleteBatchIsFetchedAgain() throws InterruptedException {
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);
    node(1).watches().get(0).send(message(0, 1, "a").setMore(true));
    node(1).watches().get(0).end(Refusal.of(Code.UNAVAILABLE, "NOT_READY").exception());
    await().until(() -> node(2).watches().size() == 1);

    node(2).watches().get(0).send(message(0, 1, "a", "b"));

    assertThat(watch.next().events()).hasSize(2);
  }

  @Test
  void gapIsNoticedAndFetchedAgain() throws InterruptedException {
    fixture.client().put("a", "v");
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);

    node(1).watches().get(0).send(message(5, 6, "gap"));
    await().until(() -> node(2).watches().size() == 1);
    fixture.client().put("b", "v");

    assertThat(keys(watch, 1)).containsExactly("b");
    assertThat(node(2).watches().get(0).request().getFromIndex()).isEqualTo(2);
  }

  @Test
  void goneHistoryIsToldWithTheIndexToListFrom() {
    fixture.client().put("a", "v");
    fixture.client().put("a", "w");
    fixture.cluster().store().compact(2);

    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.from(1));

    for (int i = 0; i < 2; i++) {
      KvException end =
          Objects.requireNonNull(catchThrowableOfType(KvException.class, watch::next));
      assertThat(end.reason()).isEqualTo(KvException.COMPACTED);
      assertThat(end.oldestIndex()).isEqualTo(2);
    }
  }

  @Test
  void watchThatNoNodeAnswersFails() {
    KvClient lonely = fixture.clientFor(Duration.ofMillis(300), 1);
    node(1).stop();

    KvException failure = fixture.failureOf(() -> lonely.watch(KeyRange.all(), WatchOptions.NOW));

    assertThat(failure.isTransient()).isTrue();
  }

  @Test
  void publisherTellsAsManyBatchesAsWereAskedFor() {
    Recorder recorder = new Recorder();
    fixture.client().async().watch(KeyRange.all(), WatchOptions.from(1)).subscribe(recorder);
    Flow.Subscription subscription = Objects.requireNonNull(recorder.subscription);
    for (String key : List.of("a", "b", "c")) {
      fixture.client().put(key, "v");
    }
    assertThat(recorder.keys).isEmpty();

    subscription.request(2);
    await().until(() -> recorder.keys.size() == 2);
    subscription.request(1);
    await().until(() -> recorder.keys.size() == 3);

    assertThat(recorder.keys).containsExactly("a", "b", "c");
    subscription.cancel();
    fixture.client().close();
    assertThat(recorder.failures).isEmpty();
  }

  @Test
  void closedClientEndsItsWatches() throws InterruptedException {
    Recorder recorder = new Recorder();
    fixture.client().async().watch(KeyRange.all(), WatchOptions.NOW).subscribe(recorder);
    Watch watch = fixture.client().watch(KeyRange.all(), WatchOptions.NOW);

    fixture.client().close();

    assertThat(recorder.failures).hasSize(1);
    assertThat(fixture.failureOf(() -> nextOf(watch)).reason()).isEqualTo(KvException.CLOSED);
  }

  private static void nextOf(Watch watch) {
    try {
      watch.next();
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  private FakeNode node(int id) {
    return fixture.cluster().node(id);
  }

  private static WatchResponse.Builder message(long prevIndex, long index, String... keys) {
    WatchResponse.Builder message =
        WatchResponse.newBuilder().setPrevIndex(prevIndex).setIndex(index);
    for (String key : keys) {
      message.addEvents(
          WatchEvent.newBuilder().setEntry(Entry.newBuilder().setKey(key).setModIndex(index)));
    }
    return message;
  }

  private static List<String> keys(Watch watch, int count) throws InterruptedException {
    List<String> keys = new ArrayList<>();
    while (keys.size() < count) {
      watch.next().events().forEach(event -> keys.add(event.key()));
    }
    return keys;
  }

  /** Records what a publisher tells. */
  private static final class Recorder implements Flow.Subscriber<WatchBatch> {
    private final List<String> keys = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private Flow.@Nullable Subscription subscription;

    @Override
    public void onSubscribe(Flow.Subscription given) {
      subscription = given;
    }

    @Override
    public void onNext(WatchBatch batch) {
      batch.events().forEach(event -> keys.add(event.key()));
    }

    @Override
    public void onError(Throwable failure) {
      failures.add(failure);
    }

    @Override
    public void onComplete() {
      throw new AssertionError("a watch has no end in order");
    }
  }
}

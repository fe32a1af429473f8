package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.raft.Bytes;
import raftkv.state.model.Compact;
import raftkv.state.model.GrantLease;
import raftkv.state.model.KeyRange;
import raftkv.state.model.KvCommand;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Txn;
import raftkv.state.model.TxnBranches;
import raftkv.state.model.TxnStep;

/** etcd's watches over the wire: order, revisions, and what bounds their memory and work. */
@Tag("long")
class EtcdWatchTest {
  private static final int ALL = 1_000_000;
  private static final int MIB = 1 << 20;

  private final ServiceFixture service =
      new ServiceFixture().atNewestLevel(ModelLimits.withHistory(4 * MIB));

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void aFanOutPausesWhileTheClientDoesNotRead() {
    EtcdWatchClient slow = reading(300).create(300, key("a"));
    EtcdWatchClient other = reading(ALL).create(key("a"));

    long revision = write(put("a", MIB));

    assertThat(service.budget.usedBytes()).isBetween((long) MIB, 2L * MIB);
    assertThat(other.revisions()).containsExactly(revision);
    slow.call.request(ALL);
    assertThat(slow.revisions()).hasSize(300).containsOnly(revision);
    assertThat(service.budget.usedBytes()).isZero();
  }

  @Test
  void replaysShareTheBudget() {
    List<Long> revisions = IntStream.range(0, 5).mapToObj(i -> write(put("a" + i, MIB))).toList();
    WatchCreateRequest.Builder replay = everything().setStartRevision(revisions.get(0));
    List<EtcdWatchClient> clients =
        IntStream.range(0, 50).mapToObj(i -> reading(1).create(replay)).toList();

    assertThat(service.budget.usedBytes()).isBetween((long) MIB, 10L * MIB);
    clients.forEach(client -> client.call.request(ALL));
    assertThat(clients).allMatch(client -> client.revisions().equals(revisions));
  }

  @Test
  void aTurnSendsABoundedNumberOfBytes() {
    long revision = write(put("a", MIB / 2));
    service.loop.hold();
    EtcdWatchClient client = reading(ALL).create(20, key("a").setStartRevision(revision));
    service.requests.held = new ArrayDeque<>();
    service.loop.release();

    while (client.revisions().size() < 20) {
      int before = client.revisions().size();
      service.requests.held.remove().run();
      assertThat(client.revisions().size() - before).isLessThanOrEqualTo(2);
    }
  }

  @Test
  void watchersGetEqualEvents() {
    EtcdWatchClient one = reading(ALL).create(key("a"));
    EtcdWatchClient other = reading(ALL).create(everything());

    write(put("a", 1));

    assertThat(one.events().get(0)).isEqualTo(other.events().get(0));
  }

  @Test
  void aDeleteLargerThanTheHistoryCancelsNoWatch() {
    IntStream.range(0, 6).forEach(i -> write(put("big" + i, MIB)));
    EtcdWatchClient bystander = reading(ALL).create(key("a"));
    EtcdWatchClient slow = reading(2).create(everything().setPrevKv(true).setFragment(true));

    apply(txn(put("a", 1)));
    apply(txn(delete("big")));
    write(put("a", 1));
    write(put("a", 1));
    slow.call.request(ALL);

    assertThat(bystander.revisions()).hasSize(3);
    assertThat(slow.revisions()).hasSize(9).isSorted();
  }

  @Test
  void deletedValuesAreNotHeldWhileLeasesTakeTheirPlace() {
    IntStream.range(0, 6).forEach(i -> write(put("big" + i, MIB)));
    EtcdWatchClient stalled = reading(1).create(everything().setPrevKv(true).setFragment(true));
    write(delete("big"));
    write(put("a", 1));

    for (int id = 1; service.machine.dataBytes() < 5 * MIB; id++) {
      apply(new GrantLease(null, id, 60_000));
    }

    assertThat(service.machine.history().firstHeld).isEqualTo(service.machine.history().first);
    stalled.call.request(ALL);
    assertThat(stalled.last().getCompactRevision()).isPositive();
  }

  @Test
  void aHugeRevisionIsSerializedOnTheWorkerAndNothingOvertakesIt() {
    Deque<Runnable> worker = new ArrayDeque<>();
    EtcdWatchClient client = watchHugeDelete(worker);

    write(put("a", 1));
    client.create(key("b")).requestProgress();

    assertThat(client.messages.size()).isOne();
    worker.remove().run();
    assertThat(client.revisions()).hasSize(7).isSorted();
    assertThat(client.messages.size()).isEqualTo(5);
    assertThat(service.budget.usedBytes()).isZero();
  }

  @Test
  void aCancelledStreamKeepsItsMemoryUntilTheWorkerIsDone() {
    Deque<Runnable> worker = new ArrayDeque<>();

    watchHugeDelete(worker).call.cancel("gone", null);

    assertThat(service.budget.usedBytes()).isGreaterThan(6L * MIB);
    worker.remove().run();
    assertThat(service.budget.usedBytes()).isZero();
  }

  private EtcdWatchClient watchHugeDelete(Deque<Runnable> worker) {
    service.worker = worker::add;
    IntStream.range(0, 6).forEach(i -> write(put("big" + i, MIB)));
    EtcdWatchClient client = reading(ALL).create(everything().setPrevKv(true));
    write(delete("big"));
    return client;
  }

  @Test
  void aRevisionThatCanNeverBeSentCancelsOnlyItsWatch() {
    IntStream.range(0, 25).forEach(i -> write(put("big" + i, MIB)));
    EtcdWatchClient client = reading(ALL).create(everything()).create(everything().setPrevKv(true));

    long revision = write(delete("big"));

    assertThat(client.revisions()).hasSize(25);
    assertThat(client.last().getHeader().getRevision()).isLessThan(revision);
    assertThat(client.last().getWatchId()).isEqualTo(1);
    assertThat(client.last().getCanceled()).isTrue();
    assertThat(client.last().getCancelReason()).contains("bytes", "fragments");
  }

  @Test
  void aClientThatNeverReadsIsNotReadEither() {
    EtcdWatchClient client = reading(0).create(2_000, key("a").setStartRevision(-1));

    assertThat(client.call.isReady()).isFalse();
    client.call.request(ALL);
    assertThat(client.messages).hasSize(2_000);
  }

  /** The fixture allows 8 MiB of watches. Each of these counts as just under 1 MiB. */
  @Test
  void watchesAreLimitedPerStreamAndPerNode() {
    WatchCreateRequest.Builder large = key("k".repeat(500_000));
    EtcdWatchClient first = reading(ALL).create(5, large);
    reading(ALL).create(4, large);
    EtcdWatchClient third = reading(ALL).create(large);

    assertThat(first.last().getCancelReason()).contains("watches on this stream");
    service.loop.runTimers();
    assertThat(third.status.getDescription()).contains("watches on this node");
    first.cancel(0);
    assertThat(reading(ALL).create(large).last().getCanceled()).isFalse();
  }

  /** Each of these takes 1 KiB while it is quiet. */
  @Test
  void watchesShareTheFreeHeapAndOneStreamGetsHalfOfIt() {
    WatchCreateRequest.Builder watch =
        key("k".repeat(255)).setRangeEnd(ByteString.copyFromUtf8("l".repeat(257)));
    service.streamHeap.setLimit(8 << 10);

    EtcdWatchClient leaking = reading(ALL).create(10, watch);
    assertThat(leaking.last().getCancelReason()).contains("watches on this node");
    assertThat(service.watches.count()).isEqualTo(4);
    EtcdWatchClient other = reading(ALL).create(watch);
    assertThat(other.last().getCanceled()).isFalse();

    service.streamHeap.setLimit(1 << 10);
    EtcdWatchClient late = reading(ALL).create(watch);
    service.loop.runTimers();
    assertThat(late.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(service.watches.count()).isEqualTo(5);
    leaking.call.cancel("gone", null);
    other.cancel(0);
    assertThat(service.streamHeap.usedBytes()).isZero();
    assertThat(other.create(watch).last().getCanceled()).isFalse();
  }

  @Test
  void theWatchesOfAStreamAreClosedOverSeveralTurns() {
    int idleTimers = service.loop.timerCount();
    EtcdWatchClient client = reading(ALL).create(1_000, key("a").setProgressNotify(true));
    service.loop.hold();

    client.call.cancel("gone", null);

    assertThat(service.watches.count()).isBetween(500, 999);
    service.loop.release();
    assertThat(service.watches.count()).isZero();
    assertThat(service.loop.timerCount()).isEqualTo(idleTimers);
  }

  @Test
  void waitingProgressRequestsShareOneTimer() {
    int idleTimers = service.loop.timerCount();
    long start = service.machine.appliedIndex() + 2;
    EtcdWatchClient client = reading(ALL).create(key("a").setStartRevision(start));

    IntStream.range(0, 300).forEach(i -> client.requestProgress());

    assertThat(service.loop.timerCount()).isEqualTo(idleTimers + 1);
    long revision = write(put("b", 1));
    service.loop.runTimers();
    assertThat(client.messages).hasSize(2);
    assertThat(client.last().getHeader().getRevision()).isEqualTo(revision);
  }

  @Test
  void progressNeverOvertakesEvents() {
    EtcdWatchClient client = reading(2).create(2, key("a"));
    write(put("a", MIB));
    client.requestProgress();

    client.call.request(ALL);

    assertThat(client.messages)
        .extracting(WatchResponse::getWatchId)
        .containsExactly(0L, 1L, 0L, 1L, -1L);
  }

  @Test
  void progressNamesARevisionAndNotALogIndex() {
    long revision = write(put("b", 1));
    EtcdWatchClient client = reading(ALL).create(key("a").setProgressNotify(true));
    apply(new GrantLease(null, 7, 60_000));
    service.requests.changed();

    service.loop.runTimers();
    client.requestProgress();

    assertThat(client.messages)
        .extracting(message -> message.getHeader().getRevision())
        .containsExactly(revision, revision, revision);
  }

  @Test
  void aClientThatResumesAfterAnyHeaderMissesNothing() {
    List<Long> revisions = IntStream.range(0, 3).mapToObj(i -> write(put("a", 600_000))).toList();
    EtcdWatchClient client = reading(ALL).create(key("a").setStartRevision(revisions.get(0)));

    assertThat(client.messages).hasSize(4);
    List<Long> unsent = new ArrayList<>(revisions);
    for (WatchResponse message : client.messages) {
      message.getEventsList().forEach(event -> unsent.remove(event.getKv().getModRevision()));
      long next = message.getHeader().getRevision() + 1;
      assertThat(reading(ALL).create(key("a").setStartRevision(next)).revisions())
          .isEqualTo(unsent);
    }
  }

  @Test
  void aCancelResponseNamesNoRevisionThatWasNotSent() {
    long first = write(put("a", MIB));
    write(put("a", MIB));
    EtcdWatchClient client = reading(1).create(key("a").setStartRevision(first));

    client.cancel(0);
    client.call.request(ALL);

    assertThat(client.revisions()).containsExactly(first);
    assertThat(client.last().getCanceled()).isTrue();
    assertThat(client.last().getHeader().getRevision()).isEqualTo(first);
  }

  @Test
  void aClientThatResumesAfterACompactedResponseIsToldAgain() {
    long first = write(put("a", 1));
    write(put("a", 2));
    apply(new Compact(null, write(put("a", 3))));

    EtcdWatchClient client = reading(ALL).create(key("a").setStartRevision(first));

    assertThat(client.last().getCompactRevision()).isPositive();
    assertThat(client.headers()).containsExactly(first - 1, first - 1);
  }

  /** Go's client gives the joined fragments the header of the first. */
  @Test
  void fragmentsNameTheirOwnRevision() {
    long split = write(put("a", MIB), put("b", MIB));
    long next = write(put("a", MIB));

    EtcdWatchClient client =
        reading(ALL).create(everything().setFragment(true).setStartRevision(split));

    assertThat(client.headers()).containsExactly(split - 1, split, split, next);
  }

  @Test
  void aWatchResumesAfterTheLastCompactedRevision() {
    long first = write(put("a", 1));
    apply(new GrantLease(null, 7, 60_000));
    long second = write(put("a", 2));
    apply(new Compact(null, second));

    assertThat(reading(ALL).create(key("a").setStartRevision(first + 1)).revisions())
        .containsExactly(second);
    assertThat(reading(ALL).create(key("a").setStartRevision(first)).last().getCompactRevision())
        .isEqualTo(second);
  }

  @Test
  void aHalfClosedStreamStillReceivesEvents() {
    EtcdWatchClient client = reading(ALL).create(key("a"));
    client.call.halfClose();

    long revision = write(put("a", 1));

    assertThat(client.revisions()).containsExactly(revision);
    assertThat(client.status).isNull();
  }

  /** On a follower, only a watch without a start revision has to wait for the leader. */
  @Test
  void requestsAreAnsweredInOrder() {
    Deque<Runnable> linearizable = new ArrayDeque<>();
    service.requests.held = linearizable;
    EtcdWatchClient client = reading(ALL).create(key("a"));
    service.requests.held = null;
    client.create(key("b").setStartRevision(100)).create(key("c").setStartRevision(-1)).cancel(0);

    linearizable.remove().run();

    assertThat(client.messages)
        .extracting(WatchResponse::getWatchId)
        .containsExactly(0L, 1L, -1L, 0L);
  }

  @Test
  void aFilteredEventLeavesNoFragmentOpen() {
    write(put("b", 1));
    EtcdWatchClient client =
        reading(ALL)
            .create(
                everything().setFragment(true).addFilters(WatchCreateRequest.FilterType.NODELETE));

    write(put("a", MIB), delete("b"));

    assertThat(client.revisions()).hasSize(1);
    assertThat(client.last().getFragment()).isFalse();
  }

  @Test
  void nothingComesBetweenTheFragmentsOfARevision() {
    EtcdWatchClient client = reading(2).create(2, everything().setFragment(true));
    write(put("a", MIB), put("b", MIB));

    client.create(key("c")).call.request(ALL);

    assertThat(client.messages)
        .extracting(WatchResponse::getWatchId)
        .containsExactly(0L, 1L, 0L, 0L, 2L, 1L, 1L);
  }

  @Test
  void shutdownEndsStreams() {
    EtcdWatchClient client = reading(ALL).create(key("a"));

    service.streams.drain();

    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(reading(ALL).status.getDescription()).isEqualTo("etcdserver: server stopped");

    service.streams.resume();
    assertThat(reading(ALL).create(key("a")).status).isNull();
  }

  private EtcdWatchClient reading(int messages) {
    return new EtcdWatchClient(service.channel, messages);
  }

  private static WatchCreateRequest.Builder key(String key) {
    return WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
  }

  private static WatchCreateRequest.Builder everything() {
    return key("\0").setRangeEnd(ByteString.copyFromUtf8("\0"));
  }

  private static TxnStep put(String key, int valueBytes) {
    KvValue value = KvValue.text("x".repeat(valueBytes));
    return new TxnStep.Store(bytes(key), value, false, TxnStep.LeaseChange.NONE, 0, false);
  }

  private static TxnStep delete(String prefix) {
    return new TxnStep.Remove(KeyRange.prefix(bytes(prefix)), false);
  }

  private static Bytes bytes(String text) {
    return Bytes.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static Txn txn(TxnStep... steps) {
    return new Txn(null, new TxnBranches(List.of(), List.of(steps), List.of()));
  }

  /** Applies a command without ending the turn. */
  private void apply(KvCommand command) {
    service.requests.log.apply(command);
  }

  private long write(TxnStep... steps) {
    apply(txn(steps));
    service.requests.changed();
    return service.machine.appliedIndex();
  }
}

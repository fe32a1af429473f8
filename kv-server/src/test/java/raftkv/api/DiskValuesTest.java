package raftkv.api;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.proto.etcd.Compare;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeStreamResponse;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchResponse;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.election.LeaderRequest;
import raftkv.proto.etcd.election.LeaderResponse;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.storage.ColdVolume;

/** Responses with values that are only on disk. The sizes cover loader, worker and streaming. */
class DiskValuesTest {
  private static final ByteString FROM = copyFromUtf8("k");
  private static final ByteString TO = copyFromUtf8("l");
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();
  private static final DeleteRangeRequest DELETE =
      DeleteRangeRequest.newBuilder().setKey(FROM).setRangeEnd(TO).build();

  private final DiskValues disk = new DiskValues();
  private final ServiceFixture node = disk.node;
  private final KVGrpc.KVFutureStub etcd = KVGrpc.newFutureStub(node.channel);
  private final KvServiceGrpc.KvServiceFutureStub kv = KvServiceGrpc.newFutureStub(node.channel);

  @AfterEach
  void close() {
    node.close();
  }

  @ParameterizedTest
  @CsvSource({"3, 600", "200, 4096", "10, 900000"})
  void rangesStreamsAndTransactionsLoadTheirValues(int count, int size) throws Exception {
    List<ByteString> stored = disk.putAll(count, size);
    assertThat(values(disk.await(etcd.range(ALL)).getKvsList())).isEqualTo(stored);

    TxnRequest txn =
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(copyFromUtf8("k100"))
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setValue(stored.get(0)))
            .addSuccess(
                RequestOp.newBuilder()
                    .setRequestRange(ALL.toBuilder().setSortTarget(RangeRequest.SortTarget.VALUE)))
            .build();
    assertThat(values(disk.await(etcd.txn(txn)).getResponses(0).getResponseRange().getKvsList()))
        .isEqualTo(stored.stream().sorted(ByteString.unsignedLexicographicalComparator()).toList());

    List<RangeStreamResponse> pages = new ArrayList<>();
    KVGrpc.newStub(node.channel).rangeStream(ALL, new Collector<>(pages));
    disk.settle();
    assertThat(pages)
        .flatMap(page -> values(page.getRangeResponse().getKvsList()))
        .isEqualTo(stored);
    assertThat(node.budget.usedBytes()).isZero();
  }

  @Test
  void pointReadsShareOneTripAndOvertakeAScan() throws Exception {
    List<ByteString> stored = disk.putAll(100, 4096);
    var list = kv.list(ListRequest.newBuilder().setPageSize(100).build());
    node.loop.hold();
    var get = kv.get(GetRequest.newBuilder().setKey("k100").build());
    var range = etcd.range(RangeRequest.newBuilder().setKey(copyFromUtf8("k101")).build());
    node.loop.release();

    disk.step(disk.loader);

    assertThat(List.of(get.isDone(), range.isDone(), list.isDone()))
        .containsExactly(true, true, false);
    assertThat(get.get().getBytesValue()).isEqualTo(stored.get(0));
    assertThat(range.get().getKvs(0).getValue()).isEqualTo(stored.get(1));
    assertThat(disk.await(list).getEntriesList()).map(Entry::getBytesValue).isEqualTo(stored);
  }

  @Test
  void coldGetsOverlapAndFinishInAnyOrder() throws Exception {
    disk.putAll(12, 4096);
    disk.reboot();
    List<Future<?>> gets = new ArrayList<>();
    node.loop.hold();
    for (int i = 0; i < 12; i++) {
      gets.add(kv.get(GetRequest.newBuilder().setKey("k" + (100 + i)).build()));
    }
    node.loop.release();

    disk.step(disk.loader);
    assertThat(gets).filteredOn(Future::isDone).containsExactly(gets.get(0));
    assertThat(disk.loader).as("trips in flight").hasSize(8);

    Runnable hanging = disk.loader.remove();
    disk.settle();
    assertThat(gets).filteredOn(get -> !get.isDone()).containsExactly(gets.get(1), gets.get(2));
    var later = kv.get(GetRequest.newBuilder().setKey("k105").build());
    assertThat(disk.await(later).getBytesValue()).hasSize(4096);

    disk.loader.add(hanging);
    disk.settle();
    assertThat(gets).allMatch(Future::isDone);
    assertThat(node.budget.usedBytes()).isZero();
  }

  @Test
  void coldListMergesItsReads() throws Exception {
    List<ByteString> stored = disk.putAll(500, 4096);
    ColdVolume volume = disk.reboot();

    assertThat(values(disk.await(etcd.range(ALL)).getKvsList())).isEqualTo(stored);

    assertThat(List.of(volume.reads, volume.serialReads)).containsExactly(9, 3);
  }

  @Test
  void coldReplayOfAWatchMergesItsReads() throws Exception {
    long start = node.machine.appliedIndex() + 1;
    List<ByteString> stored = disk.putAll(500, 4096);
    ColdVolume volume = disk.reboot();

    EtcdWatchClient client = watcher().create(watch().setStartRevision(start));
    disk.settle();

    assertThat(client.events()).map(event -> event.getKv().getValue()).isEqualTo(stored);
    assertThat(List.of(volume.reads, volume.serialReads)).containsExactly(12, 6);
  }

  @Test
  void keysAndCountsNeedNoWorker() throws Exception {
    disk.putAll(3, 600);
    assertThat(
            etcd.range(ALL.toBuilder().setKeysOnly(true).build())
                .get(0, TimeUnit.SECONDS)
                .getKvsCount())
        .isEqualTo(3);
    assertThat(
            etcd.range(ALL.toBuilder().setCountOnly(true).build())
                .get(0, TimeUnit.SECONDS)
                .getCount())
        .isEqualTo(3);
    assertThat(
            kv.list(ListRequest.newBuilder().setKeysOnly(true).build())
                .get(0, TimeUnit.SECONDS)
                .getEntriesCount())
        .isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({"3, 600", "200, 4096", "10, 900000"})
  void aDamagedValueIsDataLossUnlessItIsRepairedInTime(int count, int size) throws Exception {
    List<ByteString> stored = disk.putAll(count, size);
    disk.damage("k102");
    var lost = etcd.range(ALL);
    disk.exhaustRetries();
    assertThatThrownBy(() -> disk.await(lost)).hasMessageContainingAll("DATA_LOSS", "'k102'");

    var repaired = etcd.range(ALL);
    disk.settle();
    disk.handle("k102").repair(stored.get(2).toByteArray());
    node.loop.runTimers();
    assertThat(values(disk.await(repaired).getKvsList())).isEqualTo(stored);
  }

  @ParameterizedTest
  @CsvSource({"3, 600, false", "6, 900000, false", "6, 900000, true"})
  void aWatchReplaysPutsAndADeleteWithPreviousValues(int count, int size, boolean fragments)
      throws Exception {
    long start = node.machine.appliedIndex() + 1;
    List<ByteString> stored = disk.putAll(count, size);
    disk.await(etcd.deleteRange(DELETE));
    EtcdWatchClient client =
        watcher().create(watch().setStartRevision(start).setFragment(fragments));
    client.requestProgress();
    disk.settle();

    assertThat(client.events().subList(0, count))
        .map(event -> event.getKv().getValue())
        .isEqualTo(stored);
    assertThat(client.events().subList(count, 2 * count))
        .map(event -> event.getPrevKv().getValue())
        .isEqualTo(stored);
    assertThat(client.last().getWatchId()).as("progress follows the events").isEqualTo(-1);
  }

  @Test
  void allWatchesShareOneTrip() throws Exception {
    ByteString old = disk.put("k", 4096);
    List<EtcdWatchClient> clients =
        List.of(watcher().create(5, watch()), watcher().create(5, watch()));
    disk.put("k", 4096);
    node.loop.hold();
    node.requests.changed();
    node.loop.release();
    assertThat(node.budget.usedBytes()).isGreaterThan(10 * 2 * 4096);

    disk.step(disk.loader);

    assertThat(clients)
        .flatMap(EtcdWatchClient::events)
        .map(event -> event.getPrevKv().getValue())
        .hasSize(10)
        .containsOnly(old);
  }

  @Test
  void aValueThatAwaitsRepairEndsTheStreamSoThatItResumes() throws Exception {
    disk.put("k", 600);
    disk.damage("k");
    EtcdWatchClient client = watcher().create(watch());
    disk.put("k", 600);
    disk.exhaustRetries();

    assertThat(client.messages).noneMatch(WatchResponse::getCanceled);
    assertThat(client.status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aLostValueCancelsOnlyTheWatchThatNeedsIt() throws Exception {
    node.requests.hasLostValues = true;
    disk.put("k", 600);
    disk.damage("k");
    EtcdWatchClient client = watcher().create(watch()).create(watch().setPrevKv(false));
    ByteString next = disk.put("k", 600);
    disk.exhaustRetries();

    assertThat(client.messages)
        .filteredOn(WatchResponse::getCanceled)
        .map(WatchResponse::getCancelReason)
        .singleElement()
        .asString()
        .contains("'k' is damaged");
    assertThat(client.events()).map(event -> event.getKv().getValue()).containsExactly(next);
    assertThat(client.status).isNull();
  }

  @Test
  void electionsReportEveryValueOfTheLeader() throws Exception {
    LeaderRequest name = LeaderRequest.newBuilder().setName(FROM).build();
    ByteString first = disk.put("k/1", 600);
    List<LeaderResponse> seen = new ArrayList<>();
    ElectionGrpc.newStub(node.channel).observe(name, new Collector<>(seen));
    ByteString second = disk.put("k/1", 600);
    ByteString third = disk.put("k/1", 600);

    assertThat(disk.await(ElectionGrpc.newFutureStub(node.channel).leader(name)).getKv().getValue())
        .isEqualTo(third);
    assertThat(seen).map(leader -> leader.getKv().getValue()).containsExactly(first, second, third);
  }

  @ParameterizedTest
  @CsvSource({"3, 600", "3, 900000", "6, 900000"})
  void previousValuesLoadAfterApply(int count, int size) throws Exception {
    List<ByteString> stored = disk.putAll(count, size);
    var delete = etcd.deleteRange(DELETE.toBuilder().setPrevKv(true).build());
    assertThat(node.machine.keyCount()).isZero();
    assertThat(values(disk.await(delete).getPrevKvsList())).isEqualTo(stored);
    assertThat(node.budget.usedBytes()).isZero();
  }

  @Test
  void aDamagedPreviousValueDoesNotStopTheWrite() throws Exception {
    disk.put("k", 600);
    disk.damage("k");
    var put = etcd.put(PutRequest.newBuilder().setKey(FROM).setValue(TO).setPrevKv(true).build());
    disk.exhaustRetries();
    assertThatThrownBy(() -> disk.await(put)).hasMessageContainingAll("DATA_LOSS", "was applied");
    assertThat(values(disk.await(etcd.range(ALL)).getKvsList())).containsExactly(TO);
  }

  @Test
  void aResultAboveTheBudgetIsRefusedWithoutLoadingIt() throws Exception {
    disk.put("k", 900_000);
    var txn =
        etcd.txn(
            TxnRequest.newBuilder()
                .addAllSuccess(
                    Collections.nCopies(40, RequestOp.newBuilder().setRequestRange(ALL).build()))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(DELETE))
                .build());
    assertThatThrownBy(() -> txn.get(0, TimeUnit.SECONDS))
        .hasMessageContainingAll("RESOURCE_EXHAUSTED", "was applied");
  }

  @Test
  void aReplicaThatMayNotBeReadDoesNotReturnItsOwnResult() throws Exception {
    disk.put("k", 600);
    node.requests.held = new ArrayDeque<>();
    var delete = etcd.deleteRange(DELETE.toBuilder().setPrevKv(true).build());
    node.requests.held.remove().run();
    node.requests.log = null;
    node.requests.readAnswer = Outcome.refused(Refusal.notReady("comparing its state"));
    node.requests.held.remove().run();
    assertThatThrownBy(() -> disk.await(delete)).hasMessageContaining("request timed out");
  }

  @Test
  void headersKeepTheRevisionOfAReleasedState() throws Exception {
    disk.put("k", 600);
    long revision = node.machine.appliedIndex();
    EtcdWatchClient client = watcher().create(watch().setStartRevision(revision));
    node.machine.release();
    disk.step(disk.loader);
    assertThat(client.revisions()).containsExactly(revision);
    assertThat(client.last().getHeader().getRevision()).isEqualTo(revision);
  }

  private EtcdWatchClient watcher() {
    return new EtcdWatchClient(node.channel, 1_000);
  }

  private static WatchCreateRequest.Builder watch() {
    return WatchCreateRequest.newBuilder().setKey(FROM).setRangeEnd(TO).setPrevKv(true);
  }

  private static List<ByteString> values(List<KeyValue> entries) {
    return entries.stream().map(KeyValue::getValue).toList();
  }

  /** A stream that ends early shows as missing messages. */
  private record Collector<T>(List<T> messages) implements StreamObserver<T> {
    @Override
    public void onNext(T message) {
      messages.add(message);
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }
}

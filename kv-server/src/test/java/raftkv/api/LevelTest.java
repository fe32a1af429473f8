package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import io.grpc.internal.testing.StreamRecorder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.ports.FormatLevel;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.kv.v1.CompareAndSetRequest;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.CountResponse;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveResponse;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.PutResponse;
import raftkv.proto.kv.v1.WatchRequest;
import raftkv.proto.kv.v1.WatchResponse;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;

/** A state of level 1, as long as a member runs an older version. */
@ParameterizedClass
@EnumSource(CallMode.class)
class LevelTest {
  private final ServiceFixture service;

  LevelTest(CallMode mode) {
    service = new ServiceFixture(mode).atLevel1();
  }

  @AfterEach
  void close() {
    service.close();
  }

  static Stream<Consumer<ServiceFixture>> callsOfLevel2() {
    return Stream.of(
        s -> s.kv.put(PutRequest.newBuilder().setKey("a").setTtlMs(5).build()),
        s -> s.kv.put(PutRequest.newBuilder().setKey("a").setLeaseId(5).build()),
        s -> s.kv.put(PutRequest.newBuilder().setBytesKey(ByteString.fromHex("ff")).build()),
        s ->
            s.kv.compareAndSet(
                CompareAndSetRequest.newBuilder()
                    .setBytesKey(ByteString.fromHex("ff"))
                    .setExpectedAbsent(true)
                    .build()),
        s -> s.kv.get(GetRequest.newBuilder().setKey("a").setAtIndex(1).build()),
        s -> s.kv.list(ListRequest.newBuilder().setAtIndex(1).build()),
        s -> s.kv.count(CountRequest.newBuilder().setAtIndex(1).build()),
        s -> s.kv.txn(TxnMethodTest.parse("{'then':[{'put':{'key':'a'}}]}")),
        s -> s.kv.txn(TxnMethodTest.parse("{'then':[{'get':{'key':'a'}}]}")),
        s -> s.kv.deleteRange(DeleteRangeRequest.newBuilder().setPrefix("").build()),
        s -> s.kv.leaseGrant(LeaseGrantRequest.newBuilder().setTtlMs(5).build()),
        s -> s.kv.leaseRevoke(LeaseRevokeRequest.newBuilder().setLeaseId(5).build()),
        s -> s.kv.leaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setLeaseId(5).build()),
        s -> s.kv.leaseInfo(LeaseInfoRequest.newBuilder().setLeaseId(5).build()));
  }

  @ParameterizedTest
  @MethodSource("callsOfLevel2")
  void whatNeedsLevel2IsRefused(Consumer<ServiceFixture> call) {
    ServiceFixture.Seen seen = failure(() -> call.accept(service));

    assertThat(seen.code()).isEqualTo(Code.UNAVAILABLE);
    assertThat(seen.reason()).isEqualTo("LEVEL_TOO_LOW");
  }

  @Test
  void rangesOfThePresentAreRead() {
    service.kv.put(PutRequest.newBuilder().setKey("a").build());
    service.kv.put(PutRequest.newBuilder().setKey("b").build());

    ListRequest behindA = ListRequest.newBuilder().setFrom("b").setReverse(true).build();
    assertThat(service.kv.list(behindA).getEntriesCount()).isEqualTo(1);
    assertThat(service.kv.count(CountRequest.newBuilder().setTo("b").build()).getCount())
        .isEqualTo(1);
  }

  /** The cluster was raised, and this node applies it only after the call has come. */
  @Test
  void aNodeThatHasJustStartedWaitsForItsState() {
    ArrayDeque<Runnable> held = new ArrayDeque<>();
    service.requests.held = held;
    KvServiceGrpc.KvServiceStub kv = KvServiceGrpc.newStub(service.channel);
    StreamRecorder<CountResponse> count = StreamRecorder.create();
    StreamRecorder<LeaseKeepAliveResponse> keepAlive = StreamRecorder.create();
    StreamRecorder<WatchResponse> watch = StreamRecorder.create();
    kv.count(CountRequest.newBuilder().setAtIndex(1).build(), count);
    kv.leaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setLeaseId(5).build(), keepAlive);
    kv.watch(WatchRequest.newBuilder().setFromIndex(2).build(), watch);
    for (int i = held.size(); i > 0; i--) {
      held.remove().run();
    }

    Objects.requireNonNull(service.requests.log)
        .apply(new RaiseLevel(FormatLevel.NEWEST.number(), ModelLimits.withHistory(1 << 20)));
    while (!held.isEmpty()) {
      held.remove().run();
    }

    assertThat(count.getValues()).extracting(CountResponse::getCount).containsExactly(0L);
    assertThat(reason(keepAlive)).isEqualTo("LEASE_NOT_FOUND");
    assertThat(watch.getError()).isNull();
    assertThat(watch.getValues()).isNotEmpty();
  }

  @Test
  void binaryPutOnANodeThatHasJustStartedWaitsForItsState() {
    ArrayDeque<Runnable> held = new ArrayDeque<>();
    service.requests.held = held;
    StreamRecorder<PutResponse> put = StreamRecorder.create();
    KvServiceGrpc.newStub(service.channel)
        .put(PutRequest.newBuilder().setBytesKey(ByteString.fromHex("ff")).build(), put);

    Objects.requireNonNull(service.requests.log)
        .apply(new RaiseLevel(FormatLevel.NEWEST.number(), ModelLimits.withHistory(1 << 20)));
    while (!held.isEmpty()) {
      held.remove().run();
    }

    assertThat(put.getValues()).extracting(PutResponse::getVersion).containsExactly(1L);
  }

  @Test
  void etcdReadWaitsForTheLevelOfANewCluster() {
    StreamRecorder<RangeResponse> range = startRangeInANewCluster();

    Objects.requireNonNull(service.requests.log)
        .apply(new RaiseLevel(FormatLevel.NEWEST.number(), ModelLimits.withHistory(1 << 20)));
    answerReads();

    assertThat(range.getError()).isNull();
    assertThat(range.getValues()).hasSize(1);
  }

  @Test
  void etcdReadIsRefusedOnceTheLevelIsNoLongerExpected() {
    StreamRecorder<RangeResponse> range = startRangeInANewCluster();

    service.requests.levelRises = false;
    answerReads();

    assertThat(range.getError()).hasMessage("UNAVAILABLE: etcdserver: not capable");
  }

  /** Returns a call that is still waiting after several rounds. */
  private StreamRecorder<RangeResponse> startRangeInANewCluster() {
    service.requests.held = new ArrayDeque<>();
    service.requests.levelRises = true;
    StreamRecorder<RangeResponse> range = StreamRecorder.create();
    KVGrpc.newStub(service.channel)
        .range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build(), range);
    answerReads();
    assertThat(range.getError()).isNull();
    assertThat(range.getValues()).isEmpty();
    return range;
  }

  private void answerReads() {
    Deque<Runnable> held = Objects.requireNonNull(service.requests.held);
    for (int round = 0; round < 10 && !held.isEmpty(); round++) {
      held.remove().run();
    }
  }

  private static String reason(StreamRecorder<?> failed) {
    return ServiceFixture.seen((StatusRuntimeException) failed.getError()).reason();
  }
}

package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.api.ErrorTableTest.failure;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.sun.management.ThreadMXBean;
import io.grpc.Status;
import io.grpc.internal.testing.StreamRecorder;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.api.RequestParts.TooManyPartsException;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnResponse;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.kv.v1.GetOperation;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.Operation;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.SetLimits;

/** A request is parsed only if the objects of its parts fit. */
class RequestPartsTest {
  private static final Operation GET =
      Operation.newBuilder().setGet(GetOperation.newBuilder().setKey("a")).build();
  private static final RequestOp RANGE =
      RequestOp.newBuilder()
          .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
          .build();

  /** With two parts each, these gets are the most that are parsed under the default limit. */
  private static final int MOST_GETS = (8 * 128 + 32_768) / 2;

  private ServiceFixture service = new ServiceFixture().atNewestLevel();
  private final RequestParts parts = new RequestParts(service.machine, service.requests);

  @AfterEach
  void close() {
    service.close();
  }

  private static TxnRequest gets(int count) {
    return TxnRequest.newBuilder().addAllThen(Collections.nCopies(count, GET)).build();
  }

  private static raftkv.proto.etcd.TxnRequest ranges(int count) {
    return raftkv.proto.etcd.TxnRequest.newBuilder()
        .addAllSuccess(Collections.nCopies(count, RANGE))
        .build();
  }

  private boolean isParsed(com.google.protobuf.Message request, ByteString bytes)
      throws IOException {
    try {
      parts.parse(bytes, request.getParserForType(), request.getDescriptorForType());
      return true;
    } catch (TooManyPartsException refused) {
      return false;
    }
  }

  private boolean isParsed(com.google.protobuf.Message request) throws IOException {
    return isParsed(request, request.toByteString());
  }

  private void raiseLimit() {
    service.requests.log.apply(
        new SetLimits(OnlineLimits.of(Map.of(Limit.TXN_OPERATIONS, Limit.TXN_OPERATIONS.max()))));
  }

  @Test
  void theBoundFollowsTheLimitOnOperations() throws IOException {
    assertThat(isParsed(gets(MOST_GETS))).isTrue();
    assertThat(isParsed(gets(MOST_GETS + 1))).isFalse();

    raiseLimit();

    assertThat(isParsed(gets(2 * 65_536))).isTrue();
  }

  @Test
  void aRefusedRequestAllocatesNothingForItsParts() throws IOException {
    TxnRequest request = gets(500_000);
    ByteString bytes = request.toByteString();
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    isParsed(request, bytes);
    long before = threads.getCurrentThreadAllocatedBytes();

    assertThat(isParsed(request, bytes)).isFalse();

    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(100_000);
  }

  @Test
  void elementsOfAPackedListCount() throws IOException {
    var filters = Collections.nCopies(40_000, WatchCreateRequest.FilterType.NOPUT);

    assertThat(isParsed(WatchCreateRequest.newBuilder().addAllFilters(filters).build())).isFalse();
  }

  @Test
  void unknownFieldsOfALargeRequestAreDiscarded() throws Exception {
    UnknownFieldSet.Builder unknown = UnknownFieldSet.newBuilder();
    for (int number = 100; number < 1_000; number++) {
      unknown.mergeVarintField(number, 1);
    }
    GetRequest known = GetRequest.newBuilder().setKey("a").build();
    ByteString bytes = known.toBuilder().setUnknownFields(unknown.build()).build().toByteString();

    assertThat(parts.parse(bytes, GetRequest.parser(), GetRequest.getDescriptor()))
        .isEqualTo(known);
  }

  @ParameterizedTest
  @EnumSource
  void onlyThatCallFailsAndItsErrorNamesTheLimit(CallMode mode) {
    service.close();
    service = new ServiceFixture(mode).atNewestLevel();

    for (int count : new int[] {MOST_GETS + 1, 500_000}) {
      ServiceFixture.Seen refused = failure(() -> service.kv.txn(gets(count)));

      assertThat(refused.reason()).isEqualTo("TOO_MANY_OPERATIONS");
      assertThat(refused.value("max")).isEqualTo("128");
      assertThat(refused.value("outcome")).as("it may be a retry").isEqualTo("(absent)");
    }
    assertThat(service.kv.txn(gets(128)).getResultsCount()).isEqualTo(128);
  }

  @Test
  void aRaisedLimitDoesNotAdmitMoreThanTheSmallestHeapHolds() {
    raiseLimit();
    service.requests.log.apply(new SetLimits(OnlineLimits.ofHeap(2, 64 << 20)));

    assertThat(failure(() -> service.kv.txn(gets(65_536))).reason())
        .isEqualTo("TOO_MANY_OPERATIONS");
    assertThat(service.kv.txn(gets(30_000)).getResultsCount()).isEqualTo(30_000);
  }

  @Test
  void etcdsClientsGetItsError() {
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(service.channel).txn(ranges(100_000)))
        .hasMessage("INVALID_ARGUMENT: etcdserver: too many operations in txn request");
  }

  @Test
  void aNodeThatLagsBehindARaisedLimitAsksForARetry() {
    ArrayDeque<Runnable> held = new ArrayDeque<>();
    service.requests.held = held;
    StreamRecorder<TxnResponse> response = StreamRecorder.create();
    KVGrpc.newStub(service.channel).txn(ranges(30_000), response);

    raiseLimit();
    held.remove().run();

    assertThat(Status.fromThrowable(Objects.requireNonNull(response.getError())).getCode())
        .isEqualTo(Status.Code.UNAVAILABLE);
  }
}

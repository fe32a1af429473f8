package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;

import com.google.protobuf.ByteString;
import io.grpc.internal.testing.StreamRecorder;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.etcd.TxnResponse;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.proto.kv.v1.SetLimitsRequest;
import raftkv.state.model.Limit;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.SetLimits;

/** The online limit on the operations of a transaction, through the APIs. */
class TxnLimitTest {
  private final ServiceFixture service = new ServiceFixture().atNewestLevel();

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void theLimitAppliesWithinItsRange() {
    assertThat(failure(() -> setLimit(65_537)).reason()).isEqualTo("LIMIT_INVALID");
    assertThat(failure(() -> setLimit(127)).reason()).isEqualTo("LIMIT_INVALID");
    setLimit(200);
    for (String operation : new String[] {"{'get':{'key':'a'}}", "{'delete':{'key':'a'}}"}) {
      assertThat(transact(operation, 200)).isEqualTo(200);
      assertThat(failure(() -> transact(operation, 201)).reason()).isEqualTo("TOO_MANY_OPERATIONS");
    }
  }

  @Test
  void aNodeThatHasNotYetAppliedTheLimitDoesNotRefuse() {
    ArrayDeque<Runnable> held = new ArrayDeque<>();
    service.requests.held = held;
    RequestOp get =
        RequestOp.newBuilder()
            .setRequestRange(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")))
            .build();
    StreamRecorder<TxnResponse> response = StreamRecorder.create();
    KVGrpc.newStub(service.channel)
        .txn(
            TxnRequest.newBuilder().addAllSuccess(Collections.nCopies(200, get)).build(), response);

    service.requests.log.apply(new SetLimits(OnlineLimits.of(Map.of(Limit.TXN_OPERATIONS, 200L))));
    while (!held.isEmpty()) {
      held.remove().run();
    }

    assertThat(response.getValues())
        .extracting(TxnResponse::getResponsesCount)
        .containsExactly(200);
  }

  /** The results of these puts exceed the 1 MiB that a write without a ticket may return. */
  @Test
  @Tag("long")
  void theLargestEtcdTransactionOfPutsSucceeds() {
    int most = (int) Limit.TXN_OPERATIONS.max();
    setLimit(most);
    TxnRequest.Builder request = TxnRequest.newBuilder();
    for (int i = 0; i < most; i++) {
      request.addSuccessBuilder().getRequestPutBuilder().setKey(ByteString.copyFromUtf8("k" + i));
    }

    TxnResponse response = KVGrpc.newBlockingStub(service.channel).txn(request.build());

    assertThat(response.getResponsesCount()).isEqualTo(most);
    assertThat(service.machine.keyCount()).isEqualTo(most);
  }

  private void setLimit(long operations) {
    AdjustableLimits limits = AdjustableLimits.newBuilder().setMaxTxnOperations(operations).build();
    service.cluster.setLimits(SetLimitsRequest.newBuilder().setLimits(limits).build());
  }

  private int transact(String operation, int count) {
    String json = "{'then':[" + String.join(",", Collections.nCopies(count, operation)) + "]}";
    return service.kv.txn(TxnMethodTest.parse(json)).getResultsCount();
  }
}

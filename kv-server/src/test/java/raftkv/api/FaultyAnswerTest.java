package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;

import io.grpc.Status.Code;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.errors.Outcome;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.PutRequest;

/** A fault while one answer is made fails that call. It must not reach the node's loop. */
@ParameterizedClass
@EnumSource(CallMode.class)
class FaultyAnswerTest {
  private final ServiceFixture service;

  FaultyAnswerTest(CallMode mode) {
    service = new ServiceFixture(mode).atNewestLevel();
    service.requests.leaseTime = Outcome.of(new LeaseTime(5, 5));
  }

  @AfterEach
  void close() {
    service.close();
  }

  static Stream<Consumer<ServiceFixture>> calls() {
    return Stream.of(
        s -> s.kv.put(PutRequest.newBuilder().setKey("a").build()),
        s -> s.kv.get(GetRequest.newBuilder().setKey("a").build()),
        s -> s.kv.list(ListRequest.newBuilder().setAtIndex(2).build()),
        s -> s.kv.txn(TxnMethodTest.parse("{'then':[{'get':{'key':'a'}}]}")),
        s -> s.kv.leaseKeepAlive(LeaseKeepAliveRequest.newBuilder().setLeaseId(7).build()));
  }

  @ParameterizedTest
  @MethodSource("calls")
  void aFaultFailsOneCall(Consumer<ServiceFixture> call) {
    service.requests.faulty = true;
    ServiceFixture.Seen seen = failure(() -> call.accept(service));
    service.requests.faulty = false;

    assertThat(seen.code()).isEqualTo(Code.INTERNAL);
    assertThat(seen.reason()).isEqualTo("INTERNAL");
    assertThat(seen.value("outcome")).isEqualTo("UNKNOWN");
    call.accept(service);
  }
}

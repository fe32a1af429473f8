package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.api.ErrorTableTest.failure;

import io.grpc.Status.Code;
import io.grpc.StatusRuntimeException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.LeaseGrantRequest;
import raftkv.proto.kv.v1.LeaseInfoRequest;
import raftkv.proto.kv.v1.LeaseKeepAliveRequest;
import raftkv.proto.kv.v1.LeaseRevokeRequest;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.state.model.Limit;

/** Malformed ranges, leases and transactions. The node gets no request. */
@ParameterizedClass
@EnumSource(CallMode.class)
class BadRangesTest {
  /** Beyond the highest limit. The leader checks the one in force. */
  private static final String LONG = "x".repeat((int) Limit.KEY_BYTES.max() + 1);

  private final ServiceFixture service;

  BadRangesTest(CallMode mode) {
    service = new ServiceFixture(mode);
  }

  @AfterEach
  void close() {
    service.close();
  }

  static Stream<Arguments> badRanges() {
    return Stream.of(
        bad("KEYS_AMBIGUOUS", "from", s -> s.kv.list(list().setPrefix("a").setFrom("a").build())),
        bad("KEYS_AMBIGUOUS", "from", s -> s.kv.list(list().setPrefix("a").setTo("a").build())),
        bad("RANGE_INVALID", "to", s -> s.kv.list(list().setFrom("b").setTo("a").build())),
        bad("KEY_TOO_LARGE", "from", s -> s.kv.list(list().setFrom(LONG + "x").build())),
        bad("KEY_TOO_LARGE", "to", s -> s.kv.list(list().setTo(LONG + "x").build())),
        bad("NUMBER_OUT_OF_RANGE", "at_index", s -> s.kv.list(list().setAtIndex(-1).build())),
        bad("PAGE_TOKEN_INVALID", "page_token", s -> s.kv.list(pageOfB().setFrom("c").build())),
        bad("PAGE_TOKEN_INVALID", "page_token", s -> s.kv.list(pageOfB().setAtIndex(5).build())),
        bad("RANGE_INVALID", "to", s -> s.kv.count(count().setFrom("b").setTo("a").build())),
        bad("NUMBER_OUT_OF_RANGE", "at_index", s -> s.kv.count(count().setAtIndex(-1).build())),
        bad(
            "NUMBER_OUT_OF_RANGE",
            "at_index",
            s -> s.kv.get(GetRequest.newBuilder().setKey("k").setAtIndex(-1).build())),
        // An empty request must not delete all keys.
        bad("KEYS_MISSING", "keys", s -> s.kv.deleteRange(deleteRange().build())),
        bad(
            "KEYS_AMBIGUOUS",
            "from",
            s -> s.kv.deleteRange(deleteRange().setPrefix("").setFrom("a").build())));
  }

  static Stream<Arguments> badLeases() {
    return Stream.of(
        bad("TTL_OUT_OF_RANGE", "ttl_ms", s -> s.kv.put(put().setTtlMs(0).build())),
        bad("TTL_OUT_OF_RANGE", "ttl_ms", s -> s.kv.put(put().setTtlMs(-1).build())),
        bad("LEASE_ID_MISSING", "lease_id", s -> s.kv.put(put().setLeaseId(0).build())),
        bad(
            "TTL_OUT_OF_RANGE",
            "ttl_ms",
            s -> s.kv.leaseGrant(LeaseGrantRequest.newBuilder().setLeaseId(7).build())),
        bad(
            "SEQ_NUM_MISSING",
            "seq_num",
            s -> s.kv.leaseGrant(LeaseGrantRequest.newBuilder().setClientId("c").build())),
        bad(
            "LEASE_ID_MISSING",
            "lease_id",
            s -> s.kv.leaseRevoke(LeaseRevokeRequest.getDefaultInstance())),
        bad(
            "LEASE_ID_MISSING",
            "lease_id",
            s -> s.kv.leaseKeepAlive(LeaseKeepAliveRequest.getDefaultInstance())),
        bad(
            "LEASE_ID_MISSING",
            "lease_id",
            s -> s.kv.leaseInfo(LeaseInfoRequest.getDefaultInstance())),
        bad(
            "PAGE_SIZE_INVALID",
            "page_size",
            s ->
                s.kv.leaseInfo(
                    LeaseInfoRequest.newBuilder().setLeaseId(7).setPageSize(1_001).build())));
  }

  @ParameterizedTest
  @MethodSource({"badRanges", "badLeases"})
  void badCallNamesReasonAndField(String reason, String field, Consumer<ServiceFixture> call) {
    assertRefused(reason, field, () -> call.accept(service));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "KEYS_MISSING        | keys         | {'if':[{'value':'1'}]}",
        "KEYS_AMBIGUOUS      | from         | {'if':[{'key':'a','to':'b','value':'1'}]}",
        "KEY_EMPTY           | key          | {'if':[{'key':'','value':'1'}]}",
        "CONDITION_MISSING   | if           | {'if':[{'key':'a'}]}",
        "RELATION_UNKNOWN    | relation     | {'if':[{'key':'a','version':1,'relation':9}]}",
        "RELATION_INVALID    | relation     | {'if':[{'key':'a','absent':true,'relation':1}]}",
        "NUMBER_OUT_OF_RANGE | mod_index    |"
            + " {'if':[{'key':'a','mod_index':18446744073709551615}]}",
        "OPERATION_MISSING   | operation    | {'then':[{}]}",
        "KEY_EMPTY           | key          | {'then':[{'put':{'value':'1'}}]}",
        "VALUE_AMBIGUOUS     | keep_value   |"
            + " {'then':[{'put':{'key':'a','value':'1','keep_value':true}}]}",
        "TTL_OUT_OF_RANGE    | ttl_ms       | {'then':[{'put':{'key':'a','ttl_ms':0}}]}",
        "LEASE_ID_MISSING    | lease_id     | {'then':[{'put':{'key':'a','lease_id':0}}]}",
        "KEYS_MISSING        | keys         | {'else':[{'delete':{}}]}",
        "KEY_EMPTY           | key          | {'else':[{'get':{}}]}",
        "RANGE_INVALID       | to           | {'else':[{'list':{'from':'b','to':'a'}}]}",
        "OPERATION_MISSING   | operation    | {'then':[{'txn':{'then':[{}]}}]}",
        "DUPLICATE_KEY       | then         |"
            + " {'then':[{'put':{'key':'a'}},{'delete':{'prefix':''}}]}",
        "CLIENT_ID_MISSING   | client_id    | {'then':[{'get':{'key':'a'}}],'seq_num':1}",
        "READ_OPTIONS_INVALID| read         | {'then':[{'put':{'key':'a'}}],'read':{}}",
        "READ_OPTIONS_INVALID| read.consistency |"
            + " {'then':[{'get':{'key':'a'}}],'read':{'min_index':1}}"
      })
  void badTransactionNamesReasonAndField(String reason, String field, String json) {
    assertRefused(reason, field, () -> service.kv.txn(TxnMethodTest.parse(json)));
  }

  private void assertRefused(String reason, String field, Runnable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call::run);

    assertThat(thrown).isNotNull();
    ServiceFixture.Seen seen = ServiceFixture.seen(thrown);
    assertThat(seen.reason()).isEqualTo(reason);
    assertThat(seen.code()).isEqualTo(Code.INVALID_ARGUMENT);
    assertThat(seen.badRequest().getFieldViolations(0).getField()).isEqualTo(field);
    assertThat(service.requests.written).isNull();
    assertThat(service.requests.read).isNull();
    assertThat(service.requests.lease).isNull();
  }

  @Test
  void tooManyOperationsAreRefused() {
    String puts = "{'get':{'key':'a'}},".repeat(129);
    String json = "{'then':[" + puts.substring(0, puts.length() - 1) + "]}";

    ServiceFixture.Seen seen = failure(() -> service.kv.txn(TxnMethodTest.parse(json)));

    assertThat(seen.reason()).isEqualTo("TOO_MANY_OPERATIONS");
  }

  private static Arguments bad(String reason, String field, Consumer<ServiceFixture> call) {
    return Arguments.of(reason, field, call);
  }

  private static ListRequest.Builder list() {
    return ListRequest.newBuilder();
  }

  private static ListRequest.Builder pageOfB() {
    return list().setPageToken("AWI");
  }

  private static CountRequest.Builder count() {
    return CountRequest.newBuilder();
  }

  private static DeleteRangeRequest.Builder deleteRange() {
    return DeleteRangeRequest.newBuilder();
  }

  private static PutRequest.Builder put() {
    return PutRequest.newBuilder().setKey("k");
  }
}

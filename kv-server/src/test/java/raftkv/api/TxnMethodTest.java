package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.api.ErrorTableTest.failure;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Status.Code;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.DeleteRangeResponse;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeRequest;
import raftkv.proto.kv.v1.GetRequestOutcomeResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.ReadResult;
import raftkv.proto.kv.v1.RequestOutcome;
import raftkv.proto.kv.v1.TxnRequest;
import raftkv.proto.kv.v1.TxnResponse;

/** Transactions, written in JSON as a person writes them, against a state of level 2. */
@ParameterizedClass
@EnumSource(CallMode.class)
class TxnMethodTest {
  private static final String SWAP =
      "{'if':[{'key':'a','value':'1'}], 'then':[{'put':{'key':'a','value':'2'}}],"
          + " 'else':[{'get':{'key':'a'}}]}";

  private final ServiceFixture service;

  TxnMethodTest(CallMode mode) {
    service = new ServiceFixture(mode).atNewestLevel();
  }

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void thenIsPerformedIfTheConditionsHoldAndElseOtherwise() {
    put("a", "1");

    TxnResponse first = txn(SWAP);
    TxnResponse second = txn(SWAP);

    assertThat(first.getSucceeded()).isTrue();
    assertThat(first.getResults(0).getPut().getVersion()).isEqualTo(2);
    assertThat(first.getIndex()).isEqualTo(entry("a").getModIndex());
    assertThat(second.hasSucceeded()).isTrue();
    assertThat(second.getSucceeded()).isFalse();
    assertThat(second.getResults(0).getRead().getEntries(0).getValue()).isEqualTo("2");
  }

  /** The state: a = 1 (version 1), b = 2 (version 2), b/x with lease 7, and no c. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "true  | {'key':'a','value':'1'}",
        "true  | {'key':'a','value_bytes':'MQ=='}",
        "false | {'key':'a','value':'2'}",
        "true  | {'key':'a','value':'2','relation':'RELATION_LESS'}",
        "true  | {'key':'a','value':'2','relation':'RELATION_NOT_EQUAL'}",
        "false | {'key':'c','value':'2','relation':'RELATION_NOT_EQUAL'}",
        "true  | {'key':'b','version':2}",
        "true  | {'key':'b','version':1,'relation':'RELATION_GREATER'}",
        "true  | {'key':'b','create_index':2,'relation':'RELATION_GREATER'}",
        "false | {'key':'b','mod_index':1}",
        "true  | {'key':'c','mod_index':0}",
        "true  | {'key':'a','lease_id':0}",
        "true  | {'key':'b/x','lease_id':7}",
        "true  | {'key':'c','absent':true}",
        "false | {'key':'a','absent':true}",
        "true  | {'key':'a','absent':false}",
        "false | {'key':'c','absent':false}",
        "true  | {'prefix':'c','absent':true}",
        "false | {'prefix':'b','absent':true}",
        "true  | {'prefix':'b','absent':false}",
        "true  | {'prefix':'','version':0,'relation':'RELATION_GREATER'}",
        "false | {'from':'a','to':'c','version':1}",
        "true  | {'from':'a','to':'b','version':1}",
        "true  | {'from':'c','absent':true}"
      })
  void conditionsCompareTheState(boolean holds, String condition) {
    put("a", "1");
    put("b", "1");
    put("b", "2");
    service.kv.leaseGrant(
        raftkv.proto.kv.v1.LeaseGrantRequest.newBuilder().setLeaseId(7).setTtlMs(1_000).build());
    service.kv.put(PutRequest.newBuilder().setKey("b/x").setLeaseId(7).build());

    assertThat(txn("{'if':[" + condition + "]}").getSucceeded()).isEqualTo(holds);
  }

  @Test
  void listSelectsOneKeyByItsAge() {
    put("c", "");
    put("a", "");
    put("d", "");
    put("b", "");
    String before = "{'list':{'newest_before':" + entry("d").getCreateIndex() + "}}";

    assertThat(txn("{'then':[{'list':{'oldest':true}}," + before + "]}").getResultsList())
        .flatExtracting(result -> result.getRead().getEntriesList())
        .containsExactly(entry("c"), entry("a"));
    assertThatThrownBy(() -> txn("{'then':[{'list':{'newest_before':1}}]}"))
        .hasMessageContaining("must be between 2 and");
    assertThatThrownBy(() -> txn("{'then':[{'list':{'oldest':true,'limit':2}}]}"))
        .hasMessageContaining("cannot be combined");
  }

  @Test
  void operationsSeeWhatEarlierOnesHaveChanged() {
    put("a", "1");
    put("b", "2");
    put("c", "3");

    TxnResponse response =
        txn(
            "{'then':[{'delete':{'from':'a','to':'c','with_previous':true}},"
                + "{'put':{'key':'d','value_bytes':'AAE='}},"
                + "{'list':{'reverse':true}}, {'list':{'limit':1,'keys_only':true}},"
                + "{'list':{'prefix':'c','count_only':true}}, {'get':{'key':'a'}}]}");

    assertThat(response.getResults(0).getDelete().getDeleted()).isEqualTo(2);
    assertThat(response.getResults(0).getDelete().getPreviousList())
        .extracting(Entry::getValue)
        .containsExactly("1", "2");
    assertThat(read(response, 2).getEntriesList())
        .extracting(Entry::getKey)
        .containsExactly("d", "c");
    assertThat(read(response, 2).getEntries(0).getBytesValue())
        .isEqualTo(ByteString.copyFrom(new byte[] {0, 1}));
    assertThat(read(response, 3).getMore()).isTrue();
    assertThat(read(response, 3).getEntries(0).getValue()).isEmpty();
    assertThat(read(response, 4).getCount()).isEqualTo(1);
    assertThat(read(response, 5).getEntriesList()).isEmpty();
    assertThat(read(response, 5).getCount()).isZero();
  }

  @Test
  void conditionsOfANestedTransactionLookAtTheStateBefore() {
    put("a", "1");

    TxnResponse response =
        txn(
            "{'then':[{'put':{'key':'a','value':'2'}},"
                + "{'txn':{'if':[{'key':'a','value':'1'}],'then':[{'get':{'key':'a'}}]}}]}");

    assertThat(response.getResults(1).getTxn().getSucceeded()).isTrue();
    assertThat(response.getResults(1).getTxn().getResults(0).getRead().getEntries(0).getValue())
        .isEqualTo("2");
  }

  @Test
  void aPutCanKeepTheValueOrTheLease() {
    TxnResponse own = txn("{'then':[{'put':{'key':'a','value':'1','ttl_ms':5000}}]}");
    long lease = own.getResults(0).getPut().getLeaseId();

    TxnResponse kept =
        txn("{'then':[{'put':{'key':'a','value':'2','keep_lease':true,'with_previous':true}}]}");
    Entry changed = entry("a");
    txn("{'then':[{'put':{'key':'a','keep_value':true}}]}");

    assertThat(lease).isPositive();
    assertThat(kept.getResults(0).getPut().getPrevious().getValue()).isEqualTo("1");
    assertThat(changed.getLeaseId()).isEqualTo(lease);
    assertThat(entry("a").getValue()).isEqualTo("2");
    assertThat(entry("a").getLeaseId()).isZero();
    assertRefused(
        "{'then':[{'put':{'key':'none','keep_value':true}}]}", Code.NOT_FOUND, "KEY_NOT_FOUND");
  }

  @Test
  void aTransactionThatCannotWriteIsNoEntryOfTheLog() {
    put("a", "1");
    int writes = service.requests.writes;

    TxnResponse linearizable = txn("{'then':[{'get':{'key':'a'}}]}");
    assertThat(service.requests.read.consistency()).isEqualTo(new ReadRequest.Linearizable());
    txn("{'then':[{'get':{'key':'a'}}],'read':{'consistency':'CONSISTENCY_STALE'}}");

    assertThat(service.requests.read.consistency()).isEqualTo(new ReadRequest.Stale(0, 0));
    assertThat(service.requests.writes).isEqualTo(writes);
    assertThat(linearizable.getIndex()).isZero();
    assertThat(read(linearizable, 0).getEntries(0).getValue()).isEqualTo("1");
  }

  @Test
  void anOperationCanReadThePast() {
    put("a", "1");
    long before = entry("a").getModIndex();
    put("a", "2");

    TxnResponse response =
        txn("{'then':[{'get':{'key':'a','at_index':" + before + "}},{'list':{}}]}");

    assertThat(read(response, 0).getEntries(0).getValue()).isEqualTo("1");
    assertThat(read(response, 1).getEntries(0).getValue()).isEqualTo("2");
    assertRefused(
        "{'then':[{'get':{'key':'a','at_index':99999}}]}", Code.OUT_OF_RANGE, "FUTURE_INDEX");
  }

  @Test
  void aCopyGetsTheStoredResultAndSoDoesWhoAsks() {
    put("a", "1");
    TxnRequest swap = parse(SWAP).toBuilder().setClientId("c").setSeqNum(1).build();

    TxnResponse first = service.kv.txn(swap);
    TxnResponse again = service.kv.txn(swap);
    GetRequestOutcomeResponse outcome = outcome("c", 1);

    assertThat(again.getHeader().getDeduplicated()).isTrue();
    assertThat(again.getIndex()).isEqualTo(first.getIndex());
    assertThat(again.getResultsList()).isEqualTo(first.getResultsList());
    assertThat(outcome.getOutcome()).isEqualTo(RequestOutcome.REQUEST_OUTCOME_APPLIED);
    assertThat(outcome.getTxn().getResultsList()).isEqualTo(first.getResultsList());
  }

  /** The refusal is stored, so that a slow copy cannot take effect after the lease was granted. */
  @Test
  void aRefusalByTheStateIsTheOutcome() {
    TxnRequest attach =
        parse("{'then':[{'put':{'key':'a','lease_id':7}}],'client_id':'c','seq_num':1}");

    ServiceFixture.Seen refused = failure(() -> service.kv.txn(attach));
    GetRequestOutcomeResponse outcome = outcome("c", 1);

    assertThat(refused.reason()).isEqualTo("LEASE_NOT_FOUND");
    assertThat(refused.value("lease_id")).isEqualTo("7");
    assertThat(outcome.getOutcome()).isEqualTo(RequestOutcome.REQUEST_OUTCOME_NOT_APPLIED);
    assertThat(outcome.getError().getCode()).isEqualTo(Code.NOT_FOUND.value());
    assertThat(outcome.getIndex()).isZero();
  }

  @Test
  void aRangeIsDeletedAtOnce() {
    put("a/1", "1");
    put("a/2", "2");
    put("b", "3");

    DeleteRangeResponse response =
        service.kv.deleteRange(
            DeleteRangeRequest.newBuilder().setPrefix("a/").setWithPrevious(true).build());
    DeleteRangeResponse none =
        service.kv.deleteRange(DeleteRangeRequest.newBuilder().setPrefix("a/").build());
    DeleteRangeResponse all =
        service.kv.deleteRange(DeleteRangeRequest.newBuilder().setPrefix("").build());

    assertThat(response.getDeleted()).isEqualTo(2);
    assertThat(response.getIndex()).isPositive();
    assertThat(response.getPreviousList()).extracting(Entry::getKey).containsExactly("a/1", "a/2");
    assertThat(none.hasDeleted()).isTrue();
    assertThat(none.getDeleted()).isZero();
    assertThat(all.getDeleted()).isEqualTo(1);
  }

  @Test
  void anAnswerThatIsTooLargeIsRefusedWithItsSize() {
    put("a", "x".repeat(700_000));
    put("b", "x".repeat(700_000));

    assertRefused("{'then':[{'list':{}}]}", Code.INVALID_ARGUMENT, "ANSWER_TOO_LARGE");
    assertRefused(
        "{'then':[{'list':{}},{'put':{'key':'c'}}]}", Code.INVALID_ARGUMENT, "ANSWER_TOO_LARGE");
    assertThat(service.kv.get(GetRequest.newBuilder().setKey("c").build()).getFound()).isFalse();
  }

  private void assertRefused(String json, Code code, String reason) {
    ServiceFixture.Seen seen = failure(() -> txn(json));
    assertThat(seen.code()).isEqualTo(code);
    assertThat(seen.reason()).isEqualTo(reason);
  }

  private static ReadResult read(TxnResponse response, int operation) {
    return response.getResults(operation).getRead();
  }

  private GetRequestOutcomeResponse outcome(String client, long seqNum) {
    return service.kv.getRequestOutcome(
        GetRequestOutcomeRequest.newBuilder().setClientId(client).setSeqNum(seqNum).build());
  }

  private void put(String key, String value) {
    service.kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }

  private Entry entry(String key) {
    return service.kv.get(GetRequest.newBuilder().setKey(key).build()).getEntry();
  }

  private TxnResponse txn(String json) {
    return service.kv.txn(parse(json));
  }

  static TxnRequest parse(String json) {
    TxnRequest.Builder request = TxnRequest.newBuilder();
    try {
      JsonFormat.parser().merge(json.replace('\'', '"'), request);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalArgumentException(e);
    }
    return request.build();
  }
}

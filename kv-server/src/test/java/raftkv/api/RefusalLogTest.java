package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.TxnRequest;
import raftkv.proto.kv.v1.ClientRow;
import raftkv.proto.kv.v1.ClientsRequest;
import raftkv.service.activity.LogFields;

class RefusalLogTest {
  private final ServiceFixture service = new ServiceFixture().atNewestLevel();
  private final KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(service.channel);

  @AfterEach
  void close() {
    service.close();
  }

  private static PutRequest.Builder put(String key) {
    return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
  }

  private void sendTooManyOperations() {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 129; i++) {
      txn.addSuccessBuilder().setRequestPut(put("secret/" + i));
    }
    assertThatThrownBy(() -> kv.txn(txn.build()))
        .hasMessageEndingWith("etcdserver: too many operations in txn request");
  }

  private void sendTooLargeValue() {
    PutRequest request = put("large\n").setValue(ByteString.copyFrom(new byte[2 << 20])).build();
    assertThatThrownBy(() -> kv.put(request))
        .hasMessageEndingWith("etcdserver: request is too large");
  }

  @Test
  void aLineNamesCallerKeysSizeLimitAndOption() {
    sendTooManyOperations();
    sendTooLargeValue();

    assertThat(service.logged).hasSize(2);
    assertThat(service.logged.getFirst())
        .startsWith("refused a request: TOO_MANY_OPERATIONS: ")
        .contains("the limit is 128; kv-cli limits --txn-ops", "method=etcdserverpb.KV/Txn")
        .containsPattern(" address=.* request_bytes=[0-9]{4} from=\"secret/0\"");
    assertThat(service.logged.getLast())
        .contains("limit 1048576; kv-cli limits --value-size")
        .endsWith(" key=\"large\\x0a\"");
    assertThat(LogFields.withoutKeys(String.join("\n", service.logged)))
        .doesNotContain("secret", "large\\")
        .hasLineCount(2);
  }

  @Test
  void aFloodGetsOneLinePerIntervalAndHidesNoOtherReason() {
    for (int i = 0; i < 100; i++) {
      sendTooManyOperations();
    }
    sendTooLargeValue();
    service.loop.runTimers();
    service.loop.runTimers();
    sendTooManyOperations();

    assertThat(service.logged)
        .extracting(line -> line.replaceFirst("(?s)(: [A-Z_]+):.*", "$1"))
        .containsExactly(
            "refused a request: TOO_MANY_OPERATIONS",
            "refused a request: VALUE_TOO_LARGE",
            "refused 99 requests: TOO_MANY_OPERATIONS",
            "refused a request: TOO_MANY_OPERATIONS");
  }

  @Test
  void anOrdinaryErrorCountsForItsClientButIsNotLogged() {
    assertThatThrownBy(() -> kv.put(put("k").setLease(7).build())).hasMessageContaining("lease");
    assertThatThrownBy(() -> kv.put(put("").build())).hasMessageContaining("key");

    ClientRow row = service.cluster.clients(ClientsRequest.getDefaultInstance()).getRows(0);

    assertThat(row.getRefusals()).isEqualTo(2);
    assertThat(row.getLastRefusal()).isEqualTo("EMPTY_KEY");
    assertThat(service.logged).isEmpty();
  }
}

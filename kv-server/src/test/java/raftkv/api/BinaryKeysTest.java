package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;
import static raftkv.api.TxnMethodTest.parse;

import com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.proto.kv.v1.BinaryKeys;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.ListResponse;
import raftkv.proto.kv.v1.PutRequest;

/** The fields {@code bytes_key} and {@code binary_keys}. */
class BinaryKeysTest {
  private final ServiceFixture service = new ServiceFixture().atNewestLevel();

  @AfterEach
  void close() {
    service.close();
  }

  private void put(ByteString key) {
    service.kv.put(PutRequest.newBuilder().setBytesKey(key).build());
  }

  @Test
  void textAndBytesNameTheSameKey() {
    put(ByteString.copyFromUtf8("é"));

    Entry entry = service.kv.get(GetRequest.newBuilder().setKey("é").build()).getEntry();

    assertThat(entry.getKey()).isEqualTo("é");
    assertThat(entry.getBytesKey()).isEmpty();
  }

  @Test
  void pagesStayWithinABinaryPrefix() {
    for (String key : new String[] {"fe", "ff", "ff00", "ffff"}) {
      put(ByteString.fromHex(key));
    }
    ListRequest.Builder request =
        ListRequest.newBuilder()
            .setBinaryKeys(BinaryKeys.newBuilder().setPrefix(ByteString.fromHex("ff")))
            .setPageSize(2);

    ListResponse first = service.kv.list(request.build());
    ListResponse second = service.kv.list(request.setPageToken(first.getNextPageToken()).build());

    assertThat(first.getEntriesList())
        .extracting(Entry::getBytesKey)
        .containsExactly(ByteString.fromHex("ff"), ByteString.fromHex("ff00"));
    assertThat(second.getEntriesList())
        .extracting(Entry::getBytesKey)
        .containsExactly(ByteString.fromHex("ffff"));
  }

  @Test
  void sizeLimitCountsBytes() {
    int limit = service.machine.limits().maxKeyBytes();
    put(ByteString.fromHex("ff".repeat(limit)));

    assertThat(failure(() -> put(ByteString.fromHex("ff".repeat(limit + 1)))).reason())
        .isEqualTo("KEY_TOO_LARGE");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "{'put':{'key':'a','key_bytes':'/w=='}} | KEYS_AMBIGUOUS",
        "{'delete':{'prefix':'a','binary_keys':{'prefix':'/w=='}}} | KEYS_AMBIGUOUS",
        "{'delete':{'from':'a','binary_keys':{'to':'/w=='}}} | KEYS_AMBIGUOUS",
        "{'delete':{'binary_keys':{'prefix':'/w==','to':'/w=='}}} | KEYS_AMBIGUOUS",
        "{'delete':{'binary_keys':{}}} | KEYS_MISSING",
        "{'delete':{'binary_keys':{'key':''}}} | KEY_EMPTY",
        "{'delete':{'binary_keys':{'from':'/w==','to':'/g=='}}} | RANGE_INVALID",
        "{'list':{'from':'1','to':'0'}} | RANGE_INVALID"
      })
  void unclearSelectionIsRejected(String operation, String reason) {
    assertThat(failure(() -> service.kv.txn(parse("{'then':[" + operation + "]}"))).reason())
        .isEqualTo(reason);
  }
}

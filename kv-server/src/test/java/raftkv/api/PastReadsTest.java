package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.api.ErrorTableTest.failure;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.node.contract.ReadRequest;
import raftkv.proto.kv.v1.CountRequest;
import raftkv.proto.kv.v1.CountResponse;
import raftkv.proto.kv.v1.DeleteRequest;
import raftkv.proto.kv.v1.Entry;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.GetResponse;
import raftkv.proto.kv.v1.ListRequest;
import raftkv.proto.kv.v1.ListResponse;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.raft.Bytes;
import raftkv.state.model.KvValue;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.Put;

/** Reads of ranges and of earlier indexes. */
@ParameterizedClass
@EnumSource(CallMode.class)
class PastReadsTest {
  private final ServiceFixture service;

  PastReadsTest(CallMode mode) {
    service = new ServiceFixture(mode).atNewestLevel(ModelLimits.withHistory(2_000));
  }

  @AfterEach
  void close() {
    service.close();
  }

  @Test
  void aRangeIsListedInBothDirectionsPageByPage() {
    for (String key : List.of("a", "b", "c", "d", "e")) {
      put(key, "1");
    }
    ListRequest range = ListRequest.newBuilder().setFrom("b").setTo("e").setPageSize(2).build();

    assertThat(keys(range)).containsExactly("b", "c", "|", "d", "|");
    assertThat(keys(range.toBuilder().setReverse(true).build()))
        .containsExactly("d", "c", "|", "b", "|");
    assertThat(keys(ListRequest.newBuilder().setFrom("d").build())).containsExactly("d", "e", "|");
    assertThat(keys(ListRequest.newBuilder().setTo("b").build())).containsExactly("a", "|");
    CountResponse count =
        service.kv.count(CountRequest.newBuilder().setFrom("b").setTo("e").build());
    assertThat(count.getCount()).isEqualTo(3);
    assertThat(count.getIndex()).isPositive();
  }

  @Test
  void aListAndACountOfAPrefixNameTheIndexThatTheyRead() {
    put("a", "1");

    var list = service.kv.list(ListRequest.newBuilder().setPrefix("a").build());
    var count = service.kv.count(CountRequest.newBuilder().setPrefix("a").build());

    assertThat(list.getIndex()).isPositive().isEqualTo(list.getHeader().getAppliedIndex());
    assertThat(count.getIndex()).isEqualTo(list.getIndex());
  }

  @Test
  void allPagesAreOfTheIndexOfTheFirst() {
    put("a", "1");
    put("b", "1");
    long index = get("b", 0).getEntry().getModIndex();
    put("a", "2");
    service.kv.delete(DeleteRequest.newBuilder().setKey("b").build());
    put("c", "2");

    ListRequest past = ListRequest.newBuilder().setAtIndex(index).setPageSize(1).build();
    ListResponse first = service.kv.list(past);
    ListResponse second =
        service.kv.list(
            ListRequest.newBuilder().setPageToken(first.getNextPageToken()).setPageSize(1).build());

    assertThat(first.getEntries(0).getValue()).isEqualTo("1");
    assertThat(first.getIndex()).isEqualTo(index);
    assertThat(second.getEntries(0).getKey()).isEqualTo("b");
    assertThat(second.getIndex()).isEqualTo(index);
    assertThat(second.getNextPageToken()).isEmpty();
    assertThat(get("a", index).getValue()).isEqualTo("1");
    assertThat(get("a", index).getAtIndex()).isEqualTo(index);
    assertThat(get("c", index).getFound()).isFalse();
    assertThat(count(index)).isEqualTo(2);
  }

  /** The past is the same on every node, so no leader is asked. */
  @Test
  void aReadOfThePastWaitsForItsIndexOnly() {
    put("a", "1");

    ServiceFixture.Seen early = failure(() -> get("a", 1_000));

    assertThat(service.requests.read.consistency()).isEqualTo(new ReadRequest.Stale(1_000, 0));
    assertThat(early.code()).isEqualTo(Code.OUT_OF_RANGE);
    assertThat(early.reason()).isEqualTo("FUTURE_INDEX");
  }

  @Test
  void whatIsNotKeptIsRefusedWithTheOldestIndex() {
    for (int i = 0; i < 100; i++) {
      put("a", "" + i);
    }

    ServiceFixture.Seen gone = failure(() -> get("a", 5));
    long oldest = Long.parseLong(gone.value("oldest_index"));

    assertThat(gone.code()).isEqualTo(Code.OUT_OF_RANGE);
    assertThat(gone.reason()).isEqualTo("COMPACTED");
    assertThat(get("a", oldest).getFound()).isTrue();
  }

  /** Such a key comes from a client of the etcd API. It must not end the node. */
  @Test
  void aKeyThatIsNotTextIsListedAsBytes() {
    byte[] key = {(byte) 0xFF, 0};
    service.requests.log.apply(new Put(null, Bytes.wrap(key), KvValue.text("v")));

    Entry entry = service.kv.list(ListRequest.getDefaultInstance()).getEntries(0);

    assertThat(entry.getKey()).isEmpty();
    assertThat(entry.getBytesKey()).isEqualTo(ByteString.copyFrom(key));
    assertThat(entry.getValue()).isEqualTo("v");
  }

  /** The keys of all pages, with a bar behind each page. */
  private List<String> keys(ListRequest request) {
    List<String> keys = new ArrayList<>();
    ListRequest next = request;
    while (true) {
      ListResponse page = service.kv.list(next);
      page.getEntriesList().forEach(entry -> keys.add(entry.getKey()));
      keys.add("|");
      if (page.getNextPageToken().isEmpty()) {
        return keys;
      }
      next = request.toBuilder().setPageToken(page.getNextPageToken()).build();
    }
  }

  private GetResponse get(String key, long index) {
    return service.kv.get(GetRequest.newBuilder().setKey(key).setAtIndex(index).build());
  }

  private long count(long index) {
    return service.kv.count(CountRequest.newBuilder().setAtIndex(index).build()).getCount();
  }

  private void put(String key, String value) {
    service.kv.put(PutRequest.newBuilder().setKey(key).setValue(value).build());
  }
}

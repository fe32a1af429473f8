package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.KeyValue;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeResponse;
import raftkv.proto.etcd.RangeStreamResponse;
import raftkv.proto.etcd.RequestOp;
import raftkv.proto.etcd.TxnRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Ranges of etcd's API that are too large for one turn, over a real connection. */
@Timeout(120)
class EtcdRangesTest {
  private static final int KEYS = 12_000;

  @TempDir static Path directory;
  private static KvCluster cluster;
  private static ManagedChannel channel;
  private static KVGrpc.KVBlockingStub kv;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory.resolve("one"), 1).start();
    channel = connect(cluster);
    kv = KVGrpc.newBlockingStub(channel);
    for (int first = KEYS - 100; first >= 0; first -= 100) {
      TxnRequest.Builder batch = TxnRequest.newBuilder();
      for (int i = first; i < first + 100; i++) {
        batch.addSuccessBuilder().setRequestPut(put("a" + (100_000 + i), i % 300));
      }
      kv.txn(batch.build());
    }
  }

  private static ManagedChannel connect(KvCluster nodes) {
    return NettyChannelBuilder.forAddress("127.0.0.1", nodes.port(1))
        .flowControlWindow(1 << 20)
        .usePlaintext()
        .build();
  }

  @AfterAll
  static void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  private static PutRequest put(String key, int size) {
    return PutRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(key))
        .setValue(ByteString.copyFrom(new byte[size]))
        .build();
  }

  private static RangeRequest.Builder prefix(String prefix) {
    return RangeRequest.newBuilder()
        .setKey(ByteString.copyFromUtf8(prefix))
        .setRangeEnd(ByteString.copyFromUtf8(prefix + "~"));
  }

  private static TxnRequest.Builder reading(RangeRequest.Builder range, int times) {
    return TxnRequest.newBuilder()
        .addAllSuccess(
            Collections.nCopies(times, RequestOp.newBuilder().setRequestRange(range).build()));
  }

  private static RangeResponse merge(Iterator<RangeStreamResponse> pages) {
    RangeResponse.Builder merged = RangeResponse.newBuilder();
    while (pages.hasNext()) {
      RangeResponse page = pages.next().getRangeResponse();
      assertThat(page.hasHeader())
          .as("only the last page has a header")
          .isEqualTo(!pages.hasNext());
      assertThat(page.getKvsCount()).isLessThanOrEqualTo(1_000);
      merged.mergeFrom(page);
    }
    return merged.build();
  }

  static Stream<RangeRequest.Builder> streamable() {
    return Stream.of(
        prefix("a"),
        prefix("a").setLimit(1_000),
        prefix("a").setLimit(1_001),
        prefix("a").setLimit(KEYS).setKeysOnly(true),
        prefix("a").setLimit(2_500).setSortOrder(RangeRequest.SortOrder.DESCEND),
        prefix("a").setCountOnly(true),
        prefix("missing"));
  }

  @ParameterizedTest
  @MethodSource("streamable")
  void mergedStreamEqualsTheRange(RangeRequest.Builder request) {
    assertThat(merge(kv.rangeStream(request.build()))).isEqualTo(kv.range(request.build()));
  }

  @Test
  void streamKeepsItsRevisionUntilThatIsCompacted() {
    for (char key = 'a'; key <= 'l'; key++) {
      kv.put(put("b" + key, 500_000));
    }
    ManagedChannel other = connect(cluster);
    try {
      KVGrpc.KVBlockingStub reader = KVGrpc.newBlockingStub(other);
      Iterator<RangeStreamResponse> pages = reader.rangeStream(prefix("b").build());
      assertThat(pages.hasNext()).isTrue();
      kv.put(put("bl", 1));
      kv.put(put("bm", 1));
      assertThat(merge(pages).getKvsList())
          .extracting(each -> each.getValue().size())
          .hasSize(12)
          .containsOnly(500_000);

      Iterator<RangeStreamResponse> overtaken = reader.rangeStream(prefix("b").build());
      assertThat(overtaken.hasNext()).isTrue();
      long revision = kv.put(put("bn", 1)).getHeader().getRevision();
      kv.compact(CompactionRequest.newBuilder().setRevision(revision).build());
      assertThatThrownBy(() -> merge(overtaken)).hasMessageContaining("has been compacted");
    } finally {
      other.shutdownNow();
    }
  }

  @Test
  void streamRejectsFiltersAndTheFuture() {
    assertThatThrownBy(() -> merge(kv.rangeStream(prefix("a").setMinModRevision(2).build())))
        .hasMessageStartingWith("UNIMPLEMENTED");
    assertThatThrownBy(() -> merge(kv.rangeStream(prefix("a").setRevision(1L << 40).build())))
        .hasMessageContaining("future revision");
  }

  @Test
  void largestLimitReturnsEveryKey() {
    RangeRequest.Builder ten = prefix("a10000").setLimit(Long.MAX_VALUE);
    TxnRequest writing =
        reading(ten, 1).addSuccess(RequestOp.newBuilder().setRequestPut(put("c", 1))).build();

    assertThat(kv.range(ten.build()).getKvsCount()).isEqualTo(10);
    assertThat(kv.txn(writing).getResponses(0).getResponseRange().getKvsCount()).isEqualTo(10);
  }

  @Test
  void sortedRangeWithALimitIsTheHeadOfTheWholeOrder() {
    List<KeyValue> expected =
        kv.range(prefix("a").build()).getKvsList().stream()
            .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
            .limit(150)
            .toList();

    RangeResponse head =
        kv.range(prefix("a").setSortTarget(RangeRequest.SortTarget.CREATE).setLimit(150).build());

    assertThat(head.getKvsList()).isEqualTo(expected);
    assertThat(head.getMore()).isTrue();
  }

  @Test
  void readOnlyTransactionReadsTheWholeStoreButNotWithoutBound() {
    RangeRequest.Builder keys = prefix("a").setKeysOnly(true);

    assertThat(kv.txn(reading(keys, 2).build()).getResponses(1).getResponseRange().getKvsList())
        .hasSize(KEYS)
        .isEqualTo(kv.range(keys.build()).getKvsList());
    assertThatThrownBy(() -> kv.txn(reading(keys, 128).build()))
        .hasMessageContaining("request is too large");
  }

  @Tag("long")
  @Test
  void transactionOfSerializableReadsNeedsNoQuorum() {
    try (KvCluster three = Internals.clusterIn(directory.resolve("three"), 3).start()) {
      ManagedChannel survivor = connect(three);
      try {
        KVGrpc.KVBlockingStub alone = KVGrpc.newBlockingStub(survivor);
        alone.put(put("a", 1));
        three.stop(2);
        three.stop(3);

        TxnRequest serializable = reading(prefix("a").setSerializable(true), 1).build();
        assertThat(alone.txn(serializable).getResponses(0).getResponseRange().getCount()).isOne();
        TxnRequest mixed = reading(prefix("a"), 1).mergeFrom(serializable).build();
        assertThatThrownBy(() -> alone.withDeadlineAfter(200, TimeUnit.MILLISECONDS).txn(mixed))
            .isInstanceOf(StatusRuntimeException.class);
      } finally {
        survivor.shutdownNow();
      }
    }
  }
}

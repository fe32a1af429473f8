package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.proto.etcd.CompactionRequest;
import raftkv.proto.etcd.DeleteRangeRequest;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.RangeResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Lists of 30 MB from a node whose largest buffered response has 24 MiB, on both ports. */
@Tag("long")
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class PacedRangeTest {
  private static final int KEYS = 75;
  private static final int VALUE_BYTES = 400_000;
  private static final RangeRequest ALL =
      RangeRequest.newBuilder().setKey(text("s/")).setRangeEnd(text("s0")).build();

  private final List<ManagedChannel> channels = new ArrayList<>();
  private KvCluster cluster;

  @BeforeAll
  void fill(@TempDir Path directory) {
    cluster =
        Internals.withClientPorts(Internals.clusterIn(directory, 1).memoryPerNode(64 << 20))
            .start();
    IntStream.range(0, KEYS).forEach(i -> put(i, value(i)));
  }

  @AfterEach
  void disconnect() {
    channels.forEach(ManagedChannel::shutdownNow);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> Internals.node(cluster, 1).holdsNothingForClients().join());
  }

  @AfterAll
  void close() {
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void stalledReaderBlocksNobodyAndGetsTheStateOfItsRevision(boolean onClientPort) {
    Reader stalled = new Reader(connect(onClientPort), ALL);

    RangeRequest backwards =
        ALL.toBuilder().setLimit(KEYS - 1).setSortOrder(RangeRequest.SortOrder.DESCEND).build();
    RangeResponse other = KVGrpc.newBlockingStub(connect(onClientPort)).range(backwards);
    assertThat(other.getMore()).isTrue();
    assertThat(other.getCount()).isEqualTo(KEYS);
    assertHas(other, IntStream.range(1, KEYS).map(i -> KEYS - i));

    put(KEYS - 1, text("changed"));
    put(KEYS, text("added"));
    assertThat(stalled.finish().getCode()).isEqualTo(Status.Code.OK);
    assertHas(stalled.response.join(), IntStream.range(0, KEYS));
    assertThat(stalled.response.join().getHeader().getRevision())
        .isEqualTo(other.getHeader().getRevision());

    put(KEYS - 1, value(KEYS - 1));
    kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(key(KEYS)).build());
  }

  @Test
  void compactionFailsAListSoThatStockClientsRetryIt() {
    Reader stalled = new Reader(connect(true), ALL);

    put(0, value(0));
    long revision = put(0, value(0));
    kv().compact(CompactionRequest.newBuilder().setRevision(revision).build());

    assertThat(stalled.finish().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(stalled.response).isNotDone();
  }

  @Test
  void readerThatLeavesFreesItsMemory() {
    new Reader(connect(false), ALL).call.cancel("enough", null);

    assertThat(kv().range(ALL.toBuilder().setCountOnly(true).build()).getCount()).isEqualTo(KEYS);
  }

  @Test
  void listThatCannotBeReadInPagesKeepsItsLimit() throws IOException {
    RangeRequest sorted = ALL.toBuilder().setSortTarget(RangeRequest.SortTarget.MOD).build();
    assertThatThrownBy(() -> kv().range(sorted)).hasMessageStartingWith("RESOURCE_EXHAUSTED");
    try (RawHttp http = new RawHttp(cluster.port(1))) {
      assertThat(http.post("/v3/kv/range", "{\"key\":\"cy8=\",\"range_end\":\"czA=\"}").status())
          .isEqualTo(429);
    }
  }

  private static void assertHas(RangeResponse response, IntStream numbers) {
    int[] expected = numbers.toArray();
    assertThat(response.getKvsCount()).isEqualTo(expected.length);
    for (int i = 0; i < expected.length; i++) {
      assertThat(response.getKvs(i).getKey()).isEqualTo(key(expected[i]));
      assertThat(response.getKvs(i).getValue().equals(value(expected[i])))
          .as("value %d", i)
          .isTrue();
    }
  }

  private long put(int number, ByteString value) {
    return kv().put(PutRequest.newBuilder().setKey(key(number)).setValue(value).build())
        .getHeader()
        .getRevision();
  }

  private KVGrpc.KVBlockingStub kv() {
    return KVGrpc.newBlockingStub(cluster.channel(1));
  }

  private ManagedChannel connect(boolean onClientPort) {
    int port = onClientPort ? cluster.port(1) : Internals.settings(cluster, 1).port();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .flowControlWindow(1 << 20)
            .maxInboundMessageSize(Integer.MAX_VALUE)
            .build();
    channels.add(channel);
    return channel;
  }

  private static ByteString key(int number) {
    return text("s/" + (100 + number));
  }

  private static ByteString value(int number) {
    return text(String.valueOf((char) ('0' + number)).repeat(VALUE_BYTES));
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** A call whose response has begun, but is not read before {@link #finish}. */
  private static final class Reader extends ClientCall.Listener<RangeResponse> {
    final ClientCall<RangeRequest, RangeResponse> call;
    final CompletableFuture<RangeResponse> response = new CompletableFuture<>();
    private final CompletableFuture<Void> begun = new CompletableFuture<>();
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    Reader(Channel channel, RangeRequest request) {
      call = channel.newCall(KVGrpc.getRangeMethod(), CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.sendMessage(request);
      call.halfClose();
      begun.join();
    }

    Status finish() {
      call.request(2);
      return end.join();
    }

    @Override
    public void onHeaders(Metadata headers) {
      begun.complete(null);
    }

    @Override
    public void onMessage(RangeResponse message) {
      response.complete(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      begun.completeExceptionally(status.asRuntimeException());
      end.complete(status);
    }
  }
}

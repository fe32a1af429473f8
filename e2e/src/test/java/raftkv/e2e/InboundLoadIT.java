package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.PutResponse;
import raftkv.proto.etcd.WatchGrpc;

/** Many calls at once on a few connections to a node with capped memory. */
@Tag("long")
class InboundLoadIT {
  /** The test holds them all in its own direct memory; {@code -Dputs=1000} needs 2 GB. */
  private static final int PUTS = Integer.getInteger("puts", 300);

  private final List<ManagedChannel> channels = new ArrayList<>();
  private Cluster cluster;

  @BeforeEach
  void start(@TempDir Path directory) throws Exception {
    cluster = Cluster.of(1, directory);
    cluster.node(1).startWith(Map.of("KV_HEAP", "512m", "KV_DIRECT", "256m"));
    cluster.awaitHealthy();
    for (int i = 0; i < 3; i++) {
      channels.add(
          ManagedChannelBuilder.forTarget(cluster.node(1).endpoint()).usePlaintext().build());
      put(i, ByteString.EMPTY).get();
    }
  }

  @AfterEach
  void stop() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  @Test
  void openWatchesDoNotBlockAPut() throws Exception {
    for (int i = 0; i < 2_000; i++) {
      channels
          .get(0)
          .newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT)
          .start(new ClientCall.Listener<>() {}, new Metadata());
    }

    assertThat(put(0, ByteString.EMPTY).get().hasHeader()).isTrue();
  }

  @Test
  void concurrentLargePutsAllSucceed() throws Exception {
    ByteString value = ByteString.copyFrom(new byte[1_000_000]);
    List<Future<PutResponse>> puts = new ArrayList<>();
    // While the node is paused, all requests queue up in the client, which then interleaves them.
    cluster.node(1).pause();
    for (int i = 0; i < PUTS; i++) {
      puts.add(put(i, value));
    }
    cluster.node(1).resume();

    List<Long> revisions = new ArrayList<>();
    for (Future<PutResponse> put : puts) {
      revisions.add(put.get().getHeader().getRevision());
    }
    assertThat(revisions).doesNotHaveDuplicates();
  }

  private Future<PutResponse> put(int connection, ByteString value) {
    return KVGrpc.newFutureStub(channels.get(connection % channels.size()))
        .withDeadlineAfter(2, TimeUnit.MINUTES)
        .put(
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("key")).setValue(value).build());
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** What the clients of a stopping node see, on either port. */
@Tag("long")
@Timeout(120)
final class DrainTest {
  private static final String PUT = "{\"key\":\"aw==\",\"value\":\"dg==\"}";

  @TempDir Path directory;
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void close() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void streamsEndResumablyAndRequestsOnTheirWayAreAnswered(boolean clientPort) throws IOException {
    KvCluster.Builder builder = Internals.clusterIn(directory, 3);
    try (KvCluster cluster = (clientPort ? Internals.withClientPorts(builder) : builder).start()) {
      int node = cluster.leader();
      ApiClient other = clientOf(cluster.port(node % 3 + 1));
      ApiClient client = clientOf(cluster.port(node));
      List<ApiClient.Stream> streams = openStreams(client);

      try (RawHttp slow = client.http().connect()) {
        slow.send(
            "POST /v3/kv/put HTTP/1.1\r\nHost: a\r\nContent-Length: " + PUT.length() + "\r\n\r\n");
        client.ok("KV/Range", "{'key':'<k>'}");
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(() -> cluster.stop(node));

        assertThat(streams).allSatisfy(DrainTest::assertEndsAsStopped);
        Awaitility.await()
            .atMost(Duration.ofSeconds(5))
            .until(
                () -> other.ok("ClusterService/Status", "{}").toString(),
                status -> !status.contains("leader_id: " + node));
        RawHttp.Response response = slow.send(PUT).response();
        assertThat(response.status()).isEqualTo(200);
        assertThat(slow.isClosedByServer()).isTrue();
        stopped.join();
      }
      assertThat(other.ok("KV/Range", "{'key':'<lock/>','range_end':'<lock0>'}").toString())
          .as("the waiter keeps its place")
          .contains("count: 2");
    }
  }

  /** The cluster would close its own channel before it stops the node. */
  private ApiClient clientOf(int port) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    channels.add(channel);
    return new ApiClient(channel, () -> new RawHttp(port), "");
  }

  private static List<ApiClient.Stream> openStreams(ApiClient client) {
    client.ok("Lease/LeaseGrant", "{'ID':1,'TTL':600}");
    client.ok("Lease/LeaseGrant", "{'ID':2,'TTL':600}");
    client.ok("Lock/Lock", "{'name':'<lock>','lease':1}");
    ApiClient.Stream watch = client.open("Watch/Watch", "{'create_request':{'key':'<lock/2>'}}");
    ApiClient.Stream keepAlive = client.open("Lease/LeaseKeepAlive", "{'ID':1}");
    assertThat(watch.nextError()).isEmpty();
    assertThat(keepAlive.nextError()).isEmpty();
    ApiClient.Stream waiter = client.open("Lock/Lock", "{'name':'<lock>','lease':2}");
    assertThat(watch.nextError()).as("the waiter's key").isEmpty();
    return List.of(watch, keepAlive, waiter);
  }

  private static void assertEndsAsStopped(ApiClient.Stream stream) {
    assertThat(stream.next())
        .isInstanceOfSatisfying(
            Status.class,
            status -> {
              assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
              assertThat(status.getDescription()).isEqualTo("etcdserver: server stopped");
            });
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberRemoveRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.StatusResponse;
import raftkv.proto.raft.v1.ProbeRequest;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Whole servers with {@code --client-port}. The cluster's ports and channels are those ports. */
@Tag("long")
@Timeout(120)
final class ClientPortTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @TempDir Path directory;
  private KvCluster cluster;

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void servesClientsFromTheNodesReadinessUntilItsRemoval() throws Exception {
    cluster = Internals.withClientPorts(Internals.clusterIn(directory, 3)).build();
    cluster.startNode(1);
    assertThat(status(1).getClientPortClosed()).isTrue();
    assertThat(accepts(1)).isFalse();

    cluster.startNode(2);
    cluster.startNode(3);
    cluster.awaitReady();
    int leader = cluster.leader();
    int follower = leader % 3 + 1;

    namesTheKindOfPortThatWasAsked(follower, leader);
    hasNoServiceForMembers(follower);
    servesJson(follower);
    closesItsConnectionsOnceRemoved(follower, leader);
  }

  private void namesTheKindOfPortThatWasAsked(int node, int leader) throws Exception {
    List<String> ports =
        IntStream.rangeClosed(1, 3).mapToObj(id -> "127.0.0.1:" + port(id)).toList();
    patiently()
        .untilAsserted(
            () -> assertThat(clientUrls(cluster.channel(node))).isEqualTo(cluster.endpoints()));
    assertThat(onPort(node, ClientPortTest::clientUrls)).isEqualTo(ports);
    assertThat(status(cluster.channel(node)).getLeaderEndpoint())
        .isEqualTo(cluster.endpoint(leader));
    assertThat(status(node).getLeaderEndpoint()).isEqualTo(ports.get(leader - 1));
    assertThat(ReflectionClient.of(cluster, node).call("kv.v1.KvService/Get", "{\"key\":\"k\"}"))
        .contains(cluster.endpoint(leader));
  }

  private void hasNoServiceForMembers(int node) {
    assertThatThrownBy(() ->
            RaftPeerGrpc.newBlockingStub(cluster.channel(node))
                .probe(ProbeRequest.getDefaultInstance()))
        .hasMessageStartingWith("UNIMPLEMENTED");
  }

  private void servesJson(int node) throws IOException {
    try (RawHttp http = new RawHttp(cluster.port(node))) {
      assertThat(http.post("/v3/kv/put", "{\"key\":\"aw==\",\"value\":\"dg==\"}").status())
          .isEqualTo(200);
      assertThat(http.post("/v3/kv/range", "{\"key\":\"aw==\"}").body()).contains("dg==");
      assertThat(http.post("/v3/cluster/member/list", "{}").body()).contains(cluster.endpoints());
    }
    // The end of the input arrives while the connection moves to the loop.
    try (RawHttp http = new RawHttp(cluster.port(node)).send("GET /version", "").halfClose()) {
      assertThat(http.response().body()).contains("etcdserver");
      assertThat(http.isClosedByServer()).isTrue();
    }
  }

  private void closesItsConnectionsOnceRemoved(int node, int leader) throws IOException {
    ApiClient client =
        new ApiClient(cluster.channel(node), () -> new RawHttp(cluster.port(node)), "");
    try (ApiClient.Stream health = client.open("Health/Watch", "{'service':'live'}");
        RawHttp idle = client.http().connect()) {
      assertThat(health.nextError()).isEmpty();
      assertThat(idle.get("/version").status()).isEqualTo(200);

      ClusterGrpc.newBlockingStub(cluster.channel(leader))
          .memberRemove(MemberRemoveRequest.newBuilder().setID(node).build());

      // Clients resume a stream after this code, but not after CANCELLED.
      assertThat(health.nextError()).startsWith("UNAVAILABLE");
      assertThat(idle.isClosedByServer()).isTrue();
    }
    assertThat(accepts(node)).isFalse();
    assertThat(status(node).getCondition()).contains("was removed");
    assertThat(status(node).getClientPortClosed()).isTrue();
  }

  @Test
  @Tag("release")
  void withTheOptionANodeWithoutAQuorumShedsAndOpensAgain() {
    cluster =
        Internals.withClientPorts(
                Internals.clusterIn(directory, 2).options("--shed-without-leader", "yes"))
            .start();

    cluster.kill(2);
    patiently().until(() -> !accepts(1));
    assertThat(status(1).getCondition()).contains("leader");

    cluster.startNode(2);
    cluster.awaitReady();
    KVGrpc.newBlockingStub(cluster.channel(1)).put(PutRequest.newBuilder().setKey(KEY).build());
  }

  @Test
  void aMappedPortIsAdvertised() {
    cluster =
        Internals.withClientPorts(
                Internals.clusterIn(directory, 1).options("--advertise-client-port", "30201"))
            .start();

    assertThat(clientUrls(cluster.channel(1))).containsExactly("127.0.0.1:30201");
  }

  @Test
  void portThatIsTakenFailsTheStart() throws IOException {
    cluster = Internals.withClientPorts(Internals.clusterIn(directory, 1)).build();
    try (ServerSocket taken =
        new ServerSocket(cluster.port(1), 1, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> cluster.startNode(1))
          .hasMessageContaining(
              "--client-port " + taken.getLocalPort() + " on 127.0.0.1 cannot be used");
    }
  }

  private boolean accepts(int node) {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(node))) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  private int port(int node) {
    return Internals.settings(cluster, node).port();
  }

  private <T> T onPort(int node, Function<Channel, T> call) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port(node)).usePlaintext().build();
    try {
      return call.apply(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private StatusResponse status(int node) {
    return onPort(node, ClientPortTest::status);
  }

  private static StatusResponse status(Channel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel).status(StatusRequest.getDefaultInstance());
  }

  private static List<String> clientUrls(Channel channel) {
    return ClusterGrpc.newBlockingStub(channel)
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList()
        .stream()
        .map(member -> member.getClientURLs(0).replace("http://", ""))
        .toList();
  }

  private static ConditionFactory patiently() {
    return Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofSeconds(60));
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import raftkv.api.AccessTable;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.identity.CallerIdentity;
import raftkv.identity.Identity;
import raftkv.identity.Identity.Role;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.Member;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberListResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.StatusRequest;
import raftkv.proto.kv.v1.TransferLeadershipRequest;
import raftkv.proto.raft.v1.FetchLogRequest;
import raftkv.proto.raft.v1.FetchLogResponse;
import raftkv.proto.raft.v1.RaftPeerGrpc;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.TestCertificates;

/** Three nodes with TLS in one process, called with all kinds of certificates. */
@Timeout(120)
class TlsClusterTest {
  private static final Path CERTS = TestCertificates.directory();
  private static final List<ManagedChannel> CHANNELS = new ArrayList<>();

  @TempDir static Path directory;
  private static KvCluster cluster;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 3).build();
    for (int id = 1; id <= 3; id++) {
      cluster.startNode(id, options(id));
    }
    cluster.awaitReady();
  }

  @AfterAll
  static void stop() {
    CHANNELS.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  private static String[] options(int id) {
    Path own = CERTS.resolve("node" + id);
    return new String[] {
      "--tls-cert", own.resolve("tls.crt").toString(),
      "--tls-key", own.resolve("tls.key").toString(),
      "--tls-ca", own.resolve("ca.crt").toString()
    };
  }

  @Tag("long")
  @Test
  void writesGoOnUnderANewLeader() {
    Path own = CERTS.resolve("client-web");
    ClientConfig config =
        ClientConfig.of(endpoints("localhost"))
            .withTimeout(Duration.ofSeconds(60))
            .withTls(
                TlsConfig.of(
                    own.resolve("ca.crt"), own.resolve("tls.crt"), own.resolve("tls.key")));
    try (KvClient client = KvClient.connect(config)) {
      client.put("before", "1");
      int first = awaitLeader();
      cluster.stop(first);

      client.put("after", "2");

      assertThat(client.get("before").entry().value().toText()).isEqualTo("1");
      assertThat(client.get("after").entry().value().toText()).isEqualTo("2");
      cluster.startNode(first, options(first));
      // The other tests share this cluster.
      cluster.awaitReady();
    }
  }

  @Test
  void clientAcceptsHttpsEndpointsAndFilesFromAnEditor(@TempDir Path edited) throws IOException {
    for (String name : List.of("ca.crt", "tls.crt", "tls.key")) {
      String pem = Files.readString(CERTS.resolve("client-web").resolve(name));
      Files.writeString(edited.resolve(name), "\ufeff" + pem.replace("\n", " \r\n"));
    }
    TlsConfig files =
        TlsConfig.of(
            edited.resolve("ca.crt"), edited.resolve("tls.crt"), edited.resolve("tls.key"));
    ClientConfig config =
        ClientConfig.of(endpoints("https://localhost")).withTimeout(Duration.ofSeconds(60));

    assertThatThrownBy(() -> KvClient.connect(config)).hasMessageContaining("requires TLS");
    try (KvClient client = KvClient.connect(config.withTls(files))) {
      assertThat(client.put("https", "1").version()).isEqualTo(1);
    }
  }

  @Test
  void plainTextIsRefused() {
    ManagedChannel plain =
        NettyChannelBuilder.forAddress("127.0.0.1", cluster.port(1)).usePlaintext().build();
    CHANNELS.add(plain);

    // The node sends a TLS alert, record type 0x15, in place of HTTP/2's settings.
    assertThatThrownBy(() -> status(plain)).rootCause().hasMessageContaining(": 1503");
  }

  /** etcdctl --cluster connects to these URLs, and takes the scheme literally. */
  @Test
  void etcdsMemberListNamesHttpsUrls() {
    MemberListResponse list =
        ClusterGrpc.newBlockingStub(channel(1, "node2"))
            .memberList(MemberListRequest.getDefaultInstance());

    assertThat(list.getMembersList())
        .flatMap(Member::getClientURLsList)
        .hasSize(3)
        .allMatch(url -> url.startsWith("https://"));
  }

  @Test
  void callerWithoutCertificateIsRefused() {
    assertThat(failure(() -> status(channel(1, null)))).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void certificateOfAnotherAuthorityIsRefused() {
    assertThat(failure(() -> status(channel(1, "rogue/node2")))).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void operatorsCallNeedsAnOperator() {
    TransferLeadershipRequest nobody =
        TransferLeadershipRequest.newBuilder().setTargetId(99).build();

    for (String holder : List.of("client-web", "node1")) {
      assertThat(failure(() -> cluster(channel(1, holder)).transferLeadership(nobody)))
          .isEqualTo(Status.Code.PERMISSION_DENIED);
    }
    assertThat(failure(() -> cluster(channel(1, "operator-alice")).transferLeadership(nobody)))
        .isNotEqualTo(Status.Code.PERMISSION_DENIED);
  }

  @Test
  @DisabledIfSystemProperty(
      named = "test.clientPort",
      matches = "true",
      disabledReason = "no peer service")
  void onlyMembersMaySpeakAsMembers() {
    FetchLogRequest ofTwo = FetchLogRequest.newBuilder().setSender(2).setReceiver(1).build();

    for (String holder : List.of("client-web", "operator-alice", "node3")) {
      assertThat(failure(() -> fetch(channel(1, holder), ofTwo)))
          .isEqualTo(Status.Code.PERMISSION_DENIED);
    }
    assertThat(fetch(channel(1, "node2"), ofTwo)).isNotNull();
  }

  /** Calls each method with an empty request, and with each kind of certificate. */
  @Test
  @Tag("long")
  void everyMethodIsOpenToItsCallersOnly() throws InterruptedException {
    Map<String, Identity> holders =
        Map.of(
            "client-web", new Identity("raftkv", Role.CLIENT, "web"),
            "operator-alice", new Identity("raftkv", Role.OPERATOR, "alice"));
    List<FirstResponse> refused = new ArrayList<>();
    List<FirstResponse> allowed = new ArrayList<>();
    for (Map.Entry<String, Identity> holder : holders.entrySet()) {
      CallerIdentity caller = new CallerIdentity(true, holder.getValue());
      ManagedChannel channel = channel(1, holder.getKey());
      for (MethodDescriptor<?, ?> method : AccessTable.methods()) {
        if (!Internals.serves(method.getFullMethodName())) {
          continue;
        }
        if (AccessTable.refuses(method, caller)) {
          refused.add(FirstResponse.of(channel, method, Duration.ofSeconds(60)));
        } else {
          // Some streams stay silent until their deadline.
          allowed.add(FirstResponse.of(channel, method, Duration.ofSeconds(5)));
        }
      }
    }

    assertThat(refused).isNotEmpty();
    for (FirstResponse response : refused) {
      assertThat(response.code()).as("%s", response).isEqualTo(Status.Code.PERMISSION_DENIED);
    }
    for (FirstResponse response : allowed) {
      assertThat(response.code()).as("%s", response).isNotEqualTo(Status.Code.PERMISSION_DENIED);
    }
  }

  private static FetchLogResponse fetch(ManagedChannel channel, FetchLogRequest request) {
    return ClientCalls.blockingUnaryCall(
        channel,
        RaftPeerGrpc.getFetchLogMethod(),
        CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
        request);
  }

  private static Status.Code failure(Runnable call) {
    StatusRuntimeException thrown = catchThrowableOfType(StatusRuntimeException.class, call::run);
    return thrown == null ? Status.Code.OK : thrown.getStatus().getCode();
  }

  private static ManagedChannel channel(int node, @Nullable String holder) {
    try {
      SslContextBuilder context =
          GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
              .trustManager(CERTS.resolve("node1/ca.crt").toFile());
      if (holder != null) {
        Path own = CERTS.resolve(holder);
        context.keyManager(own.resolve("tls.crt").toFile(), own.resolve("tls.key").toFile());
      }
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", cluster.port(node))
              .sslContext(context.build())
              .build();
      CHANNELS.add(channel);
      return channel;
    } catch (SSLException e) {
      throw new AssertionError(e);
    }
  }

  private static ClusterServiceGrpc.ClusterServiceBlockingStub cluster(ManagedChannel channel) {
    return ClusterServiceGrpc.newBlockingStub(channel).withDeadlineAfter(20, TimeUnit.SECONDS);
  }

  private static int status(ManagedChannel channel) {
    return cluster(channel).status(StatusRequest.getDefaultInstance()).getHeader().getLeaderId();
  }

  private static int awaitLeader() {
    ManagedChannel channel = channel(1, "client-web");
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> status(channel), id -> id > 0);
  }

  private static List<String> endpoints(String host) {
    return Stream.of(1, 2, 3).map(id -> host + ":" + cluster.port(id)).toList();
  }
}

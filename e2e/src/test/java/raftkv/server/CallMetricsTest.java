package raftkv.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.api.CallMetrics;
import raftkv.proto.etcd.LeaseGrantRequest;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.etcd.lock.LockRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PipelineCall;
import raftkv.proto.kv.v1.PipelineRequest;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.Routing;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Which calls a running node counts, and under which labels. */
class CallMetricsTest {
  private static final String PUT =
      "{grpc_service=\"kv.v1.KvService\",grpc_method=\"Put\",grpc_type=\"unary\"";
  private static final String LOCK = "{grpc_service=\"v3lockpb.Lock\",grpc_method=\"Lock\"";

  private final MonitoringClient monitoring = new MonitoringClient();

  @TempDir private Path directory;
  private KvCluster cluster;
  private ManagedChannel channel;

  @BeforeEach
  void start() {
    cluster = Internals.clusterIn(directory, 1).build();
    cluster.startNode(1, "--http-port", "" + monitoring.port);
    connect();
  }

  private void connect() {
    String target = "localhost:" + cluster.port(1);
    channel = Grpc.newChannelBuilder(target, InsecureChannelCredentials.create()).build();
    monitoring.awaitMetric("raftkv_serving 1");
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    cluster.close();
  }

  private List<String> metrics() {
    return monitoring.page("/metrics").lines().toList();
  }

  @Test
  void pipelinedCallsCountOneByOneAndTheWarmUpDoesNot() throws Exception {
    assertThat(metrics())
        .filteredOn(line -> line.startsWith("grpc_server_"))
        .isNotEmpty()
        .allMatch(line -> line.endsWith("} 0") && !line.contains("RaftPeer"));

    PipelineRequest.Builder calls = PipelineRequest.newBuilder();
    calls.addCallsBuilder().setPut(PutRequest.getDefaultInstance());
    for (int i = 0; i < 2_000; i++) {
      calls.addCallsBuilder().getPutBuilder().setKey("a");
    }
    var pipeline = KvServiceGrpc.newBlockingV2Stub(channel).pipeline();
    pipeline.write(calls.build());
    for (int answers = 0; answers < calls.getCallsCount(); ) {
      answers += pipeline.read().getAnswersCount();
    }

    assertThat(metrics())
        .contains(
            "grpc_server_started_total" + PUT + "} 2001",
            "grpc_server_handled_total" + PUT + ",grpc_code=\"OK\"} 2000",
            "grpc_server_handled_total" + PUT + ",grpc_code=\"InvalidArgument\"} 1",
            "grpc_server_handling_seconds_count" + PUT + "} 2001",
            "etcd_server_proposals_failed_total 0")
        .doesNotContain(
            "etcd_network_client_grpc_received_bytes_total 0",
            "etcd_network_client_grpc_sent_bytes_total 0");
  }

  /** A process that exits cancels no stream: its connections just end. */
  @ParameterizedTest(name = "by a reset: {0}")
  @ValueSource(booleans = {false, true})
  void clientThatDisconnectsHasCancelledItsStreams(boolean resets) throws Exception {
    String labels = PUT.replace("Put", "Pipeline").replace("unary", "bidi_stream");
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(1))) {
      socket.setSoLinger(resets, 0);
      socket.getOutputStream().write(openingOf("/kv.v1.KvService/Pipeline"));
      monitoring.awaitMetric("grpc_server_started_total" + labels + "} 1");
      if (!resets) {
        socket.shutdownOutput();
        socket.getInputStream().readAllBytes();
      }
    }

    monitoring.awaitMetric("grpc_server_handling_seconds_count" + labels + "} 1");
    assertThat(metrics())
        .contains(
            "grpc_server_handled_total" + labels + ",grpc_code=\"Cancelled\"} 1",
            "grpc_server_handled_total" + labels + ",grpc_code=\"Unavailable\"} 0");
  }

  /** HTTP/2's preface, empty settings, and the headers of a call as literals. */
  private static byte[] openingOf(String path) {
    StringBuilder headers = new StringBuilder();
    for (String field :
        List.of(":method POST", ":scheme http", ":path " + path, "content-type application/grpc")) {
      headers.append('\0');
      Stream.of(field.split(" "))
          .forEach(text -> headers.append((char) text.length()).append(text));
    }
    String settings = "\0\0\0\4\0\0\0\0\0";
    String frame = "\0\0" + (char) headers.length() + "\1\4\0\0\0\1" + headers;
    return ("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + settings + frame).getBytes(ISO_8859_1);
  }

  @Test
  void clientCannotHideAWriteOrItsFailure() throws Exception {
    var kv = KvServiceGrpc.newBlockingStub(CallMetrics.uncounted(channel));
    PutRequest put = PutRequest.newBuilder().setKey("a").setValue("v".repeat(2 << 10)).build();
    kv.put(put);
    monitoring.awaitMetric("grpc_server_handled_total" + PUT + ",grpc_code=\"OK\"} 1");

    cluster.awaitReady();
    String quota = "{\"limits\":{\"data_quota_bytes\":1024}}";
    ReflectionClient.of(cluster, 1).call("kv.v1.ClusterService/SetLimits", quota);
    monitoring.awaitMetric("raftkv_store_full 1");
    assertThatThrownBy(() -> kv.put(put)).hasMessageContaining("RESOURCE_EXHAUSTED");
    monitoring.awaitMetric("etcd_server_proposals_failed_total 1");
  }

  @Tag("long")
  @Test
  void redirectsKeepTheirStatusButAreNotErrors() throws Exception {
    stop();
    cluster = Internals.clusterIn(directory.resolve("pair"), 2).build();
    cluster.startNode(1, "--http-port", "" + monitoring.port);
    cluster.startNode(2);
    connect();
    String transfer = "kv.v1.ClusterService/TransferLeadership";
    await()
        .ignoreExceptions()
        .atMost(Duration.ofSeconds(30))
        .until(() -> {
          if (metrics().contains("etcd_server_is_leader 1")) {
            ReflectionClient.of(cluster, 1).call(transfer, "{\"target_id\":2}");
          }
          return metrics().containsAll(List.of("etcd_server_is_leader 0", "raftkv_serving 1"));
        });

    PutRequest put =
        PutRequest.newBuilder().setKey("a").setRouting(Routing.ROUTING_LEADER_ONLY).build();
    assertThatThrownBy(() -> KvServiceGrpc.newBlockingStub(channel).put(put))
        .hasMessageStartingWith("UNAVAILABLE");
    var pipeline = KvServiceGrpc.newBlockingV2Stub(channel).pipeline();
    pipeline.write(
        PipelineRequest.newBuilder().addCalls(PipelineCall.newBuilder().setPut(put)).build());

    monitoring.awaitMetric("grpc_server_handled_total" + PUT + ",grpc_code=\"Unavailable\"} 2");
    assertThat(metrics())
        .contains("raftkv_redirects_total 2", "etcd_server_proposals_failed_total 0");
  }

  @Test
  void lockWaitIsNoSlowRequestAndIsCanceledAsInEtcd() throws Exception {
    cluster.awaitReady();
    LockGrpc.newBlockingStub(channel).lock(lock());
    Future<?> waiting = LockGrpc.newFutureStub(channel).lock(lock());
    monitoring.awaitMetric("grpc_server_started_total" + LOCK + ",grpc_type=\"unary\"} 2");
    waiting.cancel(true);

    monitoring.awaitMetric(
        "grpc_server_handled_total" + LOCK + ",grpc_type=\"unary\",grpc_code=\"Canceled\"} 1");
    monitoring.awaitMetric(
        "grpc_server_handling_seconds_count" + LOCK + ",grpc_type=\"blocking\"} 2");
  }

  private LockRequest lock() {
    LeaseGrantRequest grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    return LockRequest.newBuilder()
        .setName(ByteString.copyFromUtf8("job"))
        .setLease(LeaseGrpc.newBlockingStub(channel).leaseGrant(grant).getID())
        .build();
  }
}

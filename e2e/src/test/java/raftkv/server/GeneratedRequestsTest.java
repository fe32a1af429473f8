package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.ServiceDescriptor;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.AuthGrpc;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.election.ElectionGrpc;
import raftkv.proto.etcd.lock.LockGrpc;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.DeleteRangeRequest;
import raftkv.proto.kv.v1.GetRequest;
import raftkv.proto.kv.v1.KvServiceGrpc;
import raftkv.proto.kv.v1.PutRequest;
import raftkv.proto.kv.v1.SnapshotRequest;
import raftkv.state.model.OnlineLimits;
import raftkv.state.model.SetLimits;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * Random requests of all types of both APIs. Each must get an answer or a documented error, and
 * none may leave threads, memory or a logged fault behind.
 */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("long")
@Tag("release")
class GeneratedRequestsTest {
  private static final boolean EXHAUSTIVE = Boolean.getBoolean("exhaustive");
  private static final List<ServiceDescriptor> SERVICES =
      List.of(
          KvServiceGrpc.getServiceDescriptor(),
          ClusterServiceGrpc.getServiceDescriptor(),
          KVGrpc.getServiceDescriptor(),
          WatchGrpc.getServiceDescriptor(),
          LeaseGrpc.getServiceDescriptor(),
          ClusterGrpc.getServiceDescriptor(),
          MaintenanceGrpc.getServiceDescriptor(),
          LockGrpc.getServiceDescriptor(),
          ElectionGrpc.getServiceDescriptor(),
          AuthGrpc.getServiceDescriptor());

  private final LoggedFaults logged = new LoggedFaults();

  @TempDir private Path directory;
  private final List<ManagedChannel> nodes = new ArrayList<>();
  private KvCluster cluster;

  private void start(int size) {
    cluster = Internals.clusterIn(directory, size).start();
    for (String endpoint : cluster.endpoints()) {
      nodes.add(
          ManagedChannelBuilder.forTarget(endpoint)
              .usePlaintext()
              .directExecutor()
              .maxInboundMessageSize(64 << 20)
              .build());
    }
  }

  @AfterEach
  void stop() {
    nodes.forEach(ManagedChannel::shutdownNow);
    cluster.close();
    logged.close();
  }

  @Test
  void oneNodeAnswers() throws Exception {
    start(1);
    GeneratedCalls calls = calls();
    send(calls, 0, 400);

    assertThatAllIsWell(calls);
  }

  @Test
  void oneNodeAnswersManyRequests() throws Exception {
    start(1);
    sendMany(Integer.getInteger("random.runs", EXHAUSTIVE ? 100_000 : 10_000));
  }

  /** Nodes that do not lead ask the leader, and some requests choose another leader. */
  @Test
  void threeNodesAnswer() throws Exception {
    start(3);
    sendMany(Integer.getInteger("random.runs", EXHAUSTIVE ? 10_000 : 2_000));
  }

  /** Also compares what the process takes after a fifth of the requests, and at the end. */
  private void sendMany(int count) throws Exception {
    GeneratedCalls calls = calls();
    send(calls, 0, count / 10);
    send(calls, count / 10, count / 5);
    Footprint warm = footprint(calls);
    send(calls, count / 5, count);
    Footprint end = footprint(calls);

    assertThatAllIsWell(calls);
    // A node has one thread per job, and starts some of them only on demand.
    assertThat(end.threads(true)).isNotEmpty().doesNotHaveDuplicates();
    assertThat(end.threads(false)).hasSizeLessThanOrEqualTo(warm.threads(false).size() + 2);
    assertThat(end.heapBytes()).isLessThan(warm.heapBytes() + (64 << 20));
  }

  private GeneratedCalls calls() throws IOException {
    return new GeneratedCalls(nodes, Long.getLong("random.seed", 1), SERVICES);
  }

  private void send(GeneratedCalls calls, int from, int to) throws InterruptedException {
    for (int i = from; i < to; i++) {
      calls.send(i);
      if (i % 200 == 199) {
        resetLimits();
      }
    }
    calls.awaitEnds();
    resetLimits();
  }

  /** Generated requests also lower the limits, after which most writes would be rejected. */
  private void resetLimits() {
    Internals.write(cluster, new SetLimits(OnlineLimits.DEFAULTS));
  }

  private void assertThatAllIsWell(GeneratedCalls calls) {
    assertThatTheyServe();
    assertThat(calls.faults()).as("faults, each with a request").isEmpty();
    assertThat(logged.lines).as("logged errors").isEmpty();
    cluster.checkFailures();
  }

  private void assertThatTheyServe() {
    for (ManagedChannel node : nodes) {
      KvServiceGrpc.KvServiceBlockingStub kv = KvServiceGrpc.newBlockingStub(node);
      kv.put(PutRequest.newBuilder().setKey("serves").setValue("yes").build());
      assertThat(kv.get(GetRequest.newBuilder().setKey("serves").build()).getValue())
          .isEqualTo("yes");
    }
  }

  private record Footprint(long heapBytes, List<String> threadNames) {
    List<String> threads(boolean ofNodes) {
      return threadNames.stream().filter(name -> name.startsWith("kv-") == ofNodes).toList();
    }
  }

  /** What the process takes while no call is under way and no key is stored. */
  private Footprint footprint(GeneratedCalls calls) throws InterruptedException {
    calls.awaitEnds();
    KvServiceGrpc.newBlockingStub(nodes.get(0))
        .deleteRange(DeleteRangeRequest.newBuilder().setPrefix("").build());
    for (ManagedChannel node : nodes) {
      // Until there is a snapshot, the log is in memory.
      ClusterServiceGrpc.newBlockingStub(node).snapshot(SnapshotRequest.getDefaultInstance());
    }
    System.gc();
    return new Footprint(
        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed(),
        Thread.getAllStackTraces().keySet().stream().map(Thread::getName).sorted().toList());
  }
}

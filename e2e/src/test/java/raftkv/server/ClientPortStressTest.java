package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.LeaseGrpc;
import raftkv.proto.etcd.LeaseKeepAliveRequest;
import raftkv.proto.etcd.PutRequest;
import raftkv.proto.etcd.RangeRequest;
import raftkv.proto.etcd.WatchCreateRequest;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/**
 * Calls of every kind are cancelled, expire or lose their connection at random moments, and then
 * the node stops under that load. {@code e2e/client-port} runs it with four I/O threads.
 */
@Tag("release")
@Timeout(600)
final class ClientPortStressTest {
  private static final int CONNECTIONS = Integer.getInteger("test.connections", 40);
  private static final int CLIENTS = 4;
  private static final int CALLS = 30;
  private static final ByteString FIRST = ByteString.copyFromUtf8("k");
  private static final ByteString END = ByteString.copyFromUtf8("l");

  private final List<String> leaks = new CopyOnWriteArrayList<>();
  private final AtomicInteger responses = new AtomicInteger();
  private final ResourceLeakDetector.Level usualLevel = ResourceLeakDetector.getLevel();

  @TempDir Path directory;

  @AfterEach
  void restoreLeakDetection() {
    ResourceLeakDetector.setLevel(usualLevel);
    ByteBufUtil.setLeakListener(null);
  }

  @Test
  void leavesEveryBudgetAtZeroAndLeaksNoBuffer() {
    ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.PARANOID);
    ByteBufUtil.setLeakListener((type, records) -> leaks.add(records));
    try (LoggedFaults faults = new LoggedFaults();
        KvCluster cluster =
            Internals.withClientPorts(Internals.clusterIn(directory, 1).memoryPerNode(64 << 20))
                .start()) {
      load(cluster.port(1), CONNECTIONS).join();
      assertThat(responses.get()).isGreaterThan(CONNECTIONS);
      patiently().until(() -> Internals.node(cluster, 1).holdsNothingForClients().join());

      int before = responses.get();
      CompletableFuture<Void> last = load(cluster.port(1), CONNECTIONS / 4);
      patiently().until(() -> responses.get() > before + CALLS || last.isDone());
      cluster.stop(1);
      last.join();
      assertThat(faults.lines).isEmpty();
    }
    assertThat(leaksBeforeAPlantedOne()).isEmpty();
  }

  /** Netty reports the leaks of collected buffers when it allocates the next one. */
  private List<String> leaksBeforeAPlantedOne() {
    UnpooledByteBufAllocator.DEFAULT.directBuffer(1).touch("planted");
    patiently()
        .until(() -> {
          System.gc();
          UnpooledByteBufAllocator.DEFAULT.directBuffer(1).release();
          return leaks.stream().anyMatch(leak -> leak.contains("planted"));
        });
    return leaks.stream().filter(leak -> !leak.contains("planted")).toList();
  }

  private CompletableFuture<Void> load(int port, int connections) {
    return CompletableFuture.allOf(
        IntStream.range(0, CLIENTS)
            .mapToObj(Random::new)
            .map(random ->
                CompletableFuture.runAsync(
                    () ->
                        IntStream.range(0, connections / CLIENTS)
                            .forEach(i -> useAndDrop(port, random)),
                    task -> new Thread(task).start()))
            .toArray(CompletableFuture<?>[]::new));
  }

  private void useAndDrop(int port, Random random) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .maxInboundMessageSize(64 << 20)
            .build();
    List<ClientCall<?, ?>> calls = new ArrayList<>();
    for (int i = 0; i < CALLS; i++) {
      calls.add(startAny(channel, random));
      if (random.nextInt(4) == 0) {
        calls.get(random.nextInt(calls.size())).cancel("at random", null);
      }
      if (random.nextInt(8) == 0) {
        // A round trip, so that the other calls get some way.
        awaitOne(channel);
      }
    }
    channel.shutdownNow();
    // A call that the server has ended keeps its unread responses, which would count as leaks.
    calls.forEach(call -> call.request(Integer.MAX_VALUE));
  }

  private void awaitOne(Channel channel) {
    try {
      KVGrpc.newBlockingStub(channel).range(RangeRequest.newBuilder().setKey(END).build());
    } catch (StatusRuntimeException stoppedOrOverloaded) {
      assertThat(stoppedOrOverloaded.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  private ClientCall<?, ?> startAny(Channel channel, Random random) {
    return switch (random.nextInt(6)) {
      case 0, 1 ->
          start(channel, random, KVGrpc.getPutMethod(), put(random, random.nextInt(2_000)), 1);
      case 2 ->
          start(channel, random, KVGrpc.getPutMethod(), put(random, random.nextInt(600_000)), 1);
      case 3 ->
          start(
              channel,
              random,
              KVGrpc.getRangeMethod(),
              RangeRequest.newBuilder().setKey(FIRST).setRangeEnd(END).build(),
              1);
      case 4 -> {
        var create = WatchCreateRequest.newBuilder().setKey(FIRST).setRangeEnd(END);
        yield start(
            channel,
            random,
            WatchGrpc.getWatchMethod(),
            WatchRequest.newBuilder().setCreateRequest(create).build(),
            2);
      }
      default ->
          start(
              channel,
              random,
              LeaseGrpc.getLeaseKeepAliveMethod(),
              LeaseKeepAliveRequest.newBuilder().setID(1).build(),
              20);
    };
  }

  private static PutRequest put(Random random, int bytes) {
    ByteString key = FIRST.concat(ByteString.copyFromUtf8("" + random.nextInt(20)));
    return PutRequest.newBuilder()
        .setKey(key)
        .setValue(ByteString.copyFrom(new byte[bytes]))
        .build();
  }

  /** Some calls expire soon, and some never read their responses. */
  private <Q, A> ClientCall<Q, A> start(
      Channel channel, Random random, MethodDescriptor<Q, A> method, Q request, int count) {
    long millis = random.nextInt(4) == 0 ? 1 + random.nextInt(50) : 60_000;
    ClientCall<Q, A> call =
        channel.newCall(
            method, CallOptions.DEFAULT.withDeadlineAfter(millis, TimeUnit.MILLISECONDS));
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(A response) {
            responses.incrementAndGet();
          }
        },
        new Metadata());
    if (random.nextInt(4) > 0) {
      call.request(Integer.MAX_VALUE);
    }
    IntStream.range(0, count).forEach(i -> call.sendMessage(request));
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    return call;
  }

  private static ConditionFactory patiently() {
    return Awaitility.await().pollInterval(Duration.ofMillis(20)).atMost(Duration.ofMinutes(2));
  }
}

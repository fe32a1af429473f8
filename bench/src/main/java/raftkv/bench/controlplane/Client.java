package raftkv.bench.controlplane;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import raftkv.bench.grpc.Channels;
import raftkv.bench.grpc.Unary;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.MaintenanceGrpc;
import raftkv.proto.etcd.StatusRequest;
import raftkv.proto.etcd.StatusResponse;

/** One connection to each node, all on one event loop. Nodes are numbered from 1. Thread-safe. */
final class Client implements AutoCloseable {
  private static final int TIMEOUT_SECONDS = 30;

  /** Holds a large batch of events, so that flow control does not limit either system. */
  private static final int WINDOW_BYTES = 4 << 20;

  private final Channels channels = new Channels();
  private final List<ManagedChannel> nodes;
  private final AtomicInteger turn = new AtomicInteger();
  private volatile IntPredicate eligible = id -> true;

  Client(List<String> endpoints) {
    nodes =
        endpoints.stream().map(node -> channels.openForLargeResponses(node, WINDOW_BYTES)).toList();
  }

  ScheduledExecutorService loop() {
    return channels.loop();
  }

  ManagedChannel channel(int id) {
    return nodes.get(id - 1);
  }

  /** Limits the nodes that {@link #next} returns. */
  void useOnly(IntPredicate ids) {
    eligible = ids;
  }

  /** The next connected node, as with etcd's round-robin balancer; any node if there is none. */
  int next() {
    int id = 1;
    for (int i = 0; i < nodes.size(); i++) {
      id = 1 + Math.floorMod(turn.getAndIncrement(), nodes.size());
      if (eligible.test(id) && channel(id).getState(true) == ConnectivityState.READY) {
        break;
      }
    }
    return id;
  }

  <Q, R> CompletableFuture<R> send(int id, MethodDescriptor<Q, R> method, Q request) {
    return Unary.send(channel(id), method, request, TIMEOUT_SECONDS);
  }

  /** Calls a node that may still be starting. Empty unless the call succeeds within a second. */
  private <Q, R> Optional<R> probe(int id, MethodDescriptor<Q, R> method, Q request) {
    channel(id).resetConnectBackoff();
    return Unary.send(channel(id), method, request, 1)
        .handle((response, failure) -> Optional.ofNullable(response))
        .join();
  }

  /** Whether the node serves a linearizable read. */
  boolean serves(int id) {
    return probe(id, KVGrpc.getRangeMethod(), Pods.range(0, 1).build()).isPresent();
  }

  StatusResponse status(int id) {
    return send(id, MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance()).join();
  }

  @Override
  public void close() {
    channels.closeAfterCancellingCalls();
  }
}

package raftkv.api.etcd;

import io.grpc.MethodDescriptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import raftkv.api.ApiServer;
import raftkv.api.CallMetrics;
import raftkv.api.Errors;
import raftkv.api.LeaderGuard;
import raftkv.api.RefusalLog;
import raftkv.api.Shedding;
import raftkv.errors.Refusal;
import raftkv.net.inbound.EarlyRefusal;
import raftkv.net.inbound.PausedRefusal;
import raftkv.proto.etcd.KVGrpc;
import raftkv.proto.etcd.WatchGrpc;

/** All services of etcd's API on one node. */
public final class EtcdServices {
  private EtcdServices() {}

  /** Creates the services. */
  public static ApiServer.Api of(
      ApiServer.Node server, ApiServer.Shared shared, EtcdVersion version) {
    EtcdNode node = new EtcdNode(server, shared);
    List<ServerServiceDefinition> services =
        guarded(
            server,
            new KvCalls(node).bindService(),
            new WatchCalls(node, shared, new CutOffWatches(server)).bindService(),
            new LeaseCalls(node).bindService(),
            new ClusterCalls(node, server.endpoints()).bindService(),
            new MaintenanceCalls(node, server.loop(), server.health().local(), version)
                .bindService(),
            new AuthCalls(node, shared.users()).bindService(),
            new LockCalls(node, shared.locks()).bindService(),
            new ElectionCalls(node, shared.locks()).bindService());
    return new ApiServer.Api(services, EtcdErrors::of);
  }

  /** Sheds calls before gRPC sees them. */
  public static EarlyRefusal earlyRefusal(Shedding shedding, CallMetrics metrics) {
    Map<String, MethodDescriptor<?, ?>> byPath = new HashMap<>();
    for (MethodDescriptor<?, ?> method : KVGrpc.getServiceDescriptor().getMethods()) {
      if (Shedding.isJudgedEarly(method)) {
        byPath.put("/" + method.getFullMethodName(), method);
      }
    }
    StatusRuntimeException error = EtcdErrors.of(Refusal.shed());
    EarlyRefusal.Rule rule =
        (path, queuedNanos, remainingNanos) -> {
          MethodDescriptor<?, ?> method = byPath.get(path);
          if (method == null || shedding.admit(queuedNanos, remainingNanos)) {
            return false;
          }
          metrics.countRefused(method, error.getStatus(), queuedNanos);
          return true;
        };
    return new EarlyRefusal(rule, Shedding.MIN_QUEUED_NANOS, error);
  }

  /** Sends the watch streams without room to another node, before gRPC sees them. */
  public static PausedRefusal pausedRefusal(CallMetrics metrics, RefusalLog log) {
    MethodDescriptor<?, ?> watch = WatchGrpc.getWatchMethod();
    StatusRuntimeException error =
        Errors.tooManyStreams("this node has no room for another watch", true);
    return new PausedRefusal(
        "/" + watch.getFullMethodName(),
        error,
        () -> {
          metrics.countRefused(watch, error.getStatus(), 0);
          log.nameLargestClients();
        });
  }

  private static List<ServerServiceDefinition> guarded(
      ApiServer.Node server, ServerServiceDefinition... services) {
    LeaderGuard guard = LeaderGuard.of(server, EtcdErrors::leaderless);
    return Stream.of(services)
        .map(service -> ServerInterceptors.intercept(service, guard))
        .toList();
  }
}

package raftkv.api.etcd;

import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import java.util.stream.Stream;
import raftkv.api.ApiServer;
import raftkv.api.LeaderGuard;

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
            new WatchCalls(node, shared).bindService(),
            new LeaseCalls(node).bindService(),
            new ClusterCalls(node, server.endpoints()).bindService(),
            new MaintenanceCalls(node, server.loop(), server.health().local(), version)
                .bindService(),
            new AuthCalls(node, shared.users()).bindService(),
            new LockCalls(node, shared.locks()).bindService(),
            new ElectionCalls(node, shared.locks()).bindService());
    return new ApiServer.Api(services, EtcdErrors::of);
  }

  private static List<ServerServiceDefinition> guarded(
      ApiServer.Node server, ServerServiceDefinition... services) {
    LeaderGuard guard = LeaderGuard.of(server, EtcdErrors::leaderless);
    return Stream.of(services)
        .map(service -> ServerInterceptors.intercept(service, guard))
        .toList();
  }
}

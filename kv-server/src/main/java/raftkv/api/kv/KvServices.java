package raftkv.api.kv;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import java.util.List;
import raftkv.api.ApiServer;
import raftkv.api.LeaderGuard;
import raftkv.api.RequestParts;
import raftkv.api.ServiceMethods;
import raftkv.errors.Refusal;
import raftkv.proto.kv.v1.KvServiceGrpc;

/** All services of {@code kv.v1} on one node. */
public final class KvServices {
  private KvServices() {}

  /** Creates the services. */
  public static ApiServer.Api of(ApiServer.Node node, ApiServer.Shared shared) {
    DataRequests data = new DataRequests(node, shared);
    Pipelines pipelines =
        new Pipelines(
            node.requests(),
            data,
            shared.errors(),
            new RequestParts(node.machine(), node.requests()));
    WatchStreams watches = new WatchStreams(node, data, shared.watches());
    ServerServiceDefinition kv =
        new KvCalls(node.requests(), data, pipelines, watches).bindService();
    LeaderGuard guard =
        LeaderGuard.of(
            node,
            (hasServed, hasStarted) ->
                shared.errors().of(Refusal.noLeader(), node.requests()::header));
    return new ApiServer.Api(
        List.of(
            ServiceMethods.changed(kv, method -> guardedIfWatch(method, guard)),
            new ClusterCalls(node, data, shared).bindService()),
        refusal -> shared.errors().ofWrite(refusal, node.requests()::header));
  }

  private static <Q, A> ServerMethodDefinition<Q, A> guardedIfWatch(
      ServerMethodDefinition<Q, A> method, LeaderGuard guard) {
    String name = method.getMethodDescriptor().getFullMethodName();
    return name.equals(KvServiceGrpc.getWatchMethod().getFullMethodName())
        ? method.withServerCallHandler(
            (call, headers) -> guard.interceptCall(call, headers, method.getServerCallHandler()))
        : method;
  }
}

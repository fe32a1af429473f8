package raftkv.api.kv;

import java.util.List;
import raftkv.api.ApiServer;

/** All services of {@code kv.v1} on one node. */
public final class KvServices {
  private KvServices() {}

  /** Creates the services. */
  public static ApiServer.Api of(ApiServer.Node node, ApiServer.Shared shared) {
    DataRequests data = new DataRequests(node, shared);
    Pipelines pipelines = new Pipelines(node.requests(), data, shared.errors());
    WatchStreams watches = new WatchStreams(node.requests(), data, shared.watches());
    return new ApiServer.Api(
        List.of(
            new KvCalls(node.requests(), data, pipelines, watches).bindService(),
            new ClusterCalls(node, data).bindService()),
        pipelines::stop,
        refusal -> shared.errors().ofWrite(refusal, node.requests()::header));
  }
}

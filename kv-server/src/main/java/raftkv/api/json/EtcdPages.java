package raftkv.api.json;

import com.google.gson.JsonObject;
import raftkv.api.etcd.EtcdVersion;
import raftkv.net.http.Content;
import raftkv.net.http.Exchange;
import raftkv.net.http.Head;
import raftkv.net.http.Request;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.Requests;

/** etcd's {@code /version} and {@code /health}. */
final class EtcdPages {

  private EtcdPages() {}

  /** The version that {@code Status} reports too. */
  static void version(EtcdVersion reported, Exchange exchange) {
    JsonObject version = new JsonObject();
    version.addProperty("etcdserver", reported.server());
    version.addProperty("etcdcluster", reported.cluster());
    version.addProperty("storage", reported.cluster());
    exchange.respond(new Head(200, JsonError.JSON), Content.of(version.toString()));
  }

  static void health(Requests node, Request request, Exchange exchange) {
    boolean local = request.hasParameter("serializable", "true");
    boolean ignoresSpace = request.hasParameter("exclude", "NOSPACE");
    node.status(status -> {
      String problem = problem(status, local, ignoresSpace);
      JsonObject health = new JsonObject();
      health.addProperty("health", Boolean.toString(problem.isEmpty()));
      health.addProperty("reason", problem);
      exchange.respond(
          new Head(problem.isEmpty() ? 200 : 503, JsonError.JSON), Content.of(health.toString()));
    });
  }

  /** Returns the empty string if the node is healthy. */
  private static String problem(NodeStatus status, boolean local, boolean ignoresSpace) {
    if (status.fence() != null) {
      return "ALARM CORRUPT";
    }
    if (status.isOutOfSpace() && !ignoresSpace) {
      return "ALARM NOSPACE";
    }
    if (local || status.isReady()) {
      return "";
    }
    return status.raft().leader() == null ? "RAFT NO LEADER" : status.condition().text();
  }
}

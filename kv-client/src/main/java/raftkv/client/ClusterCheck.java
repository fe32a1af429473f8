package raftkv.client;

import io.grpc.Channel;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import raftkv.address.AddressGate;
import raftkv.proto.etcd.ClusterGrpc;
import raftkv.proto.etcd.MemberListRequest;
import raftkv.proto.etcd.MemberListResponse;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.HealthResponse;
import raftkv.proto.kv.v1.MembersRequest;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * The cluster of the latest response, and the check that a discovered or remembered address belongs
 * to a cluster (safety rule 13.19). Thread-safe.
 */
final class ClusterCheck implements AddressGate.Check {
  private static final int FOREIGN = 0;

  private static final int MAX_ENDPOINTS = 1_024;

  /**
   * The cluster of each endpoint, the oldest entry first. Addresses are remembered for the whole
   * process, so a new client needs this to connect while DNS is down.
   */
  private static final Map<String, String> OF_EARLIER_CLIENTS = new LinkedHashMap<>();

  private final List<String> endpoints;
  private final boolean hasCredentials;
  private volatile String clusterId = "";

  ClusterCheck(List<String> endpoints, boolean hasCredentials) {
    this.endpoints = endpoints;
    this.hasCredentials = hasCredentials;
  }

  void learn(ResponseHeader header) {
    String named = header.getClusterId();
    if (!named.isEmpty() && !named.equals(clusterId)) {
      clusterId = named;
      share(named);
    }
  }

  private void share(String cluster) {
    synchronized (OF_EARLIER_CLIENTS) {
      for (String endpoint : endpoints) {
        OF_EARLIER_CLIENTS.remove(endpoint);
        OF_EARLIER_CLIENTS.put(endpoint, cluster);
        if (OF_EARLIER_CLIENTS.size() > MAX_ENDPOINTS) {
          OF_EARLIER_CLIENTS.remove(OF_EARLIER_CLIENTS.keySet().iterator().next());
        }
      }
    }
  }

  /** Empty unless all that is known about the endpoints agrees. */
  private String ofEarlierClients() {
    synchronized (OF_EARLIER_CLIENTS) {
      List<String> known =
          endpoints.stream()
              .map(OF_EARLIER_CLIENTS::get)
              .filter(Objects::nonNull)
              .distinct()
              .toList();
      return known.size() == 1 ? known.get(0) : "";
    }
  }

  /** A client that only monitors the cluster gets no other responses than these. */
  void learnFrom(@Nullable Object response) {
    if (response instanceof StatusResponse status) {
      learn(status.getHeader());
    } else if (response instanceof MembersResponse members) {
      learn(members.getHeader());
    } else if (response instanceof HealthResponse health) {
      learn(health.getHeader());
    }
  }

  @Override
  public CompletableFuture<Boolean> isOwnCluster(Channel channel, long timeoutNanos) {
    String cluster = clusterId.isEmpty() ? ofEarlierClients() : clusterId;
    return cluster.isEmpty()
        ? CompletableFuture.completedFuture(false)
        : nodeAt(channel, cluster, timeoutNanos).thenApply(node -> node != FOREIGN);
  }

  /**
   * Asks a node for its id, without showing it the token. While authentication is on, only etcd's
   * member list is public; its cluster id is the first 63 bits of ours.
   *
   * @return 0 unless the node belongs to that cluster
   */
  CompletableFuture<Integer> nodeAt(Channel channel, String cluster, long timeoutNanos) {
    if (!hasCredentials) {
      return AddressGate.ask(
              channel,
              ClusterServiceGrpc.getMembersMethod(),
              MembersRequest.getDefaultInstance(),
              timeoutNanos)
          .thenApply(MembersResponse::getHeader)
          .thenApply(
              header -> header.getClusterId().equals(cluster) ? header.getNodeId() : FOREIGN);
    }
    long etcdId = Math.max(1, HexFormat.fromHexDigitsToLong(cluster, 0, 16) & Long.MAX_VALUE);
    return AddressGate.ask(
            channel,
            ClusterGrpc.getMemberListMethod(),
            MemberListRequest.getDefaultInstance(),
            timeoutNanos)
        .thenApply(MemberListResponse::getHeader)
        .thenApply(
            header -> header.getClusterId() == etcdId ? (int) header.getMemberId() : FOREIGN);
  }
}

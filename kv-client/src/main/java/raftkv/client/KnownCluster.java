package raftkv.client;

import io.grpc.Channel;
import java.util.HexFormat;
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
final class KnownCluster implements AddressGate.Check {
  private static final int FOREIGN = 0;

  private final boolean hasCredentials;
  private volatile String clusterId = "";

  KnownCluster(boolean hasCredentials) {
    this.hasCredentials = hasCredentials;
  }

  void learn(ResponseHeader header) {
    String named = header.getClusterId();
    if (!named.isEmpty() && !named.equals(clusterId)) {
      clusterId = named;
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
    return clusterId.isEmpty()
        ? CompletableFuture.completedFuture(false)
        : nodeAt(channel, clusterId, timeoutNanos).thenApply(node -> node != FOREIGN);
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

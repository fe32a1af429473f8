package raftkv.api;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeHeader;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.NodeId;

/**
 * The addresses of the members, as clients reach them.
 *
 * @param addresses host and port of every member, including this node
 * @param requireTls whether clients must connect with TLS
 */
public record Endpoints(SortedMap<NodeId, String> addresses, boolean requireTls) {
  /** Copies the addresses. */
  public Endpoints {
    addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
  }

  /** Returns the member's address, or an empty string if it is unknown. */
  public String of(@Nullable NodeId node) {
    return node == null ? "" : addresses.getOrDefault(node, "");
  }

  /**
   * Returns the header of a response. Names are set as bytes, so that they are not encoded again
   * for each response.
   */
  public ResponseHeader.Builder header(NodeHeader header) {
    ResponseHeader.Builder builder =
        ResponseHeader.newBuilder()
            .setNodeId(header.node().value())
            .setTerm(header.term())
            .setAppliedIndex(header.appliedIndex());
    if (header.clusterId() != null) {
      builder.setClusterIdBytes(ByteString.copyFromUtf8(header.clusterId().toString()));
    }
    if (header.leader() != null) {
      builder
          .setLeaderId(header.leader().value())
          .setLeaderEndpointBytes(ByteString.copyFromUtf8(of(header.leader())));
    }
    return builder;
  }
}

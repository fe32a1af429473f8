package raftkv.api;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import raftkv.node.contract.NodeHeader;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.NodeId;

/**
 * Tells clients where the leader is.
 *
 * @param startupAddresses from this node's options, its own included. They apply until the first
 *     membership change; from then on the replicated configuration has the addresses
 * @param advertises whether this node has {@code --advertise}, which applies whenever it leads
 * @param requireTls whether clients must connect with TLS
 */
public record Endpoints(
    SortedMap<NodeId, String> startupAddresses, boolean advertises, boolean requireTls) {
  /** Copies the addresses. */
  public Endpoints {
    startupAddresses = Collections.unmodifiableSortedMap(new TreeMap<>(startupAddresses));
  }

  /** Returns the leader's address, or an empty string if it is unknown. */
  public String ofLeader(NodeHeader header) {
    boolean isAdvertised = advertises && header.node().equals(header.leader());
    return header.leader() == null || !(isAdvertised || header.leaderAddress().isEmpty())
        ? header.leaderAddress()
        : startupAddresses.getOrDefault(header.leader(), "");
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
            .setAppliedIndex(header.appliedIndex())
            .setConfigurationIndex(header.configurationIndex());
    if (header.clusterId() != null) {
      builder.setClusterIdBytes(ByteString.copyFromUtf8(header.clusterId().toString()));
    }
    if (header.leader() != null) {
      builder
          .setLeaderId(header.leader().value())
          .setLeaderEndpointBytes(ByteString.copyFromUtf8(ofLeader(header)));
    }
    return builder;
  }
}

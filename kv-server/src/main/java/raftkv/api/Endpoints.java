package raftkv.api;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeHeader;
import raftkv.node.contract.NodeStatus.MemberStatus;
import raftkv.proto.kv.v1.ResponseHeader;
import raftkv.raft.NodeId;

/**
 * Tells clients where the members are (ADR 99).
 *
 * @param startupAddresses from this node's options, its own included. They apply until the first
 *     membership change; from then on the replicated configuration has the addresses
 * @param advertised finds a member's {@code --advertise}; null if none is known
 * @param clientPorts finds the port to name in place of the address's own; 0 for none
 * @param requireTls whether clients must connect with TLS
 */
public record Endpoints(
    SortedMap<NodeId, String> startupAddresses,
    Function<NodeId, @Nullable String> advertised,
    ToIntFunction<NodeId> clientPorts,
    boolean requireTls) {
  /** Copies the addresses. */
  public Endpoints {
    startupAddresses = Collections.unmodifiableSortedMap(new TreeMap<>(startupAddresses));
  }

  /** For {@code --port}, which names the same port of the other members. */
  public Endpoints(
      SortedMap<NodeId, String> startupAddresses,
      Function<NodeId, @Nullable String> advertised,
      boolean requireTls) {
    this(startupAddresses, advertised, member -> 0, requireTls);
  }

  /** For the client port, which names the client port of each member that is known to have one. */
  public Endpoints withClientPorts(ToIntFunction<NodeId> ports) {
    return new Endpoints(startupAddresses, advertised, ports, requireTls);
  }

  /** Returns the leader's address for clients, or an empty string if it is unknown. */
  public String ofLeader(NodeHeader header) {
    NodeId leader = header.leader();
    if (leader == null) {
      return "";
    }
    String recorded = header.leaderAddress();
    return forClients(
        leader, recorded.isEmpty() ? startupAddresses.getOrDefault(leader, "") : recorded);
  }

  /** Returns the address at which clients reach a member. */
  public String forClients(MemberStatus member) {
    return forClients(member.node(), member.address());
  }

  private String forClients(NodeId member, String listed) {
    String address = Objects.requireNonNullElse(advertised.apply(member), listed);
    int port = clientPorts.applyAsInt(member);
    return port == 0 || address.isEmpty()
        ? address
        : address.substring(0, address.lastIndexOf(':') + 1) + port;
  }

  /**
   * Returns the address at which peers reach a member. Until the first membership change, a node
   * lists itself at its {@code --advertise}.
   */
  public String forPeers(MemberStatus member, NodeHeader header) {
    boolean isOwnView = member.node().equals(header.node()) && header.configurationIndex() == 0;
    return isOwnView && member.address().equals(advertised.apply(member.node()))
        ? startupAddresses.getOrDefault(member.node(), member.address())
        : member.address();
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

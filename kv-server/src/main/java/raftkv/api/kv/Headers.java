package raftkv.api.kv;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.api.Endpoints;
import raftkv.node.contract.NodeHeader;
import raftkv.proto.kv.v1.ResponseHeader;

/**
 * Makes the headers of responses. Only the applied index changes often, so the other fields are
 * encoded once per change. Owned by the loop.
 */
final class Headers {
  private final Endpoints endpoints;
  private @Nullable NodeHeader lastNode;
  private String lastLeader = "";

  /**
   * Reused: a builder made from a header would decode its names to strings and encode them again.
   */
  private ResponseHeader.Builder builder = ResponseHeader.newBuilder();

  private ResponseHeader last = builder.build();

  Headers(Endpoints endpoints) {
    this.endpoints = endpoints;
  }

  /** Returns the header of a response made now. */
  ResponseHeader of(NodeHeader node) {
    NodeHeader before = lastNode;
    String leader = endpoints.ofLeader(node);
    if (before == null || !differsOnlyInIndex(before, node) || !leader.equals(lastLeader)) {
      lastLeader = leader;
      builder = endpoints.header(node);
      last = builder.build();
    } else if (before.appliedIndex() != node.appliedIndex()) {
      last = builder.setAppliedIndex(node.appliedIndex()).build();
    }
    lastNode = node;
    return last;
  }

  private static boolean differsOnlyInIndex(NodeHeader one, NodeHeader other) {
    return one.term() == other.term()
        && Objects.equals(one.leader(), other.leader())
        && Objects.equals(one.clusterId(), other.clusterId())
        && one.configurationIndex() == other.configurationIndex()
        && one.node().equals(other.node());
  }
}

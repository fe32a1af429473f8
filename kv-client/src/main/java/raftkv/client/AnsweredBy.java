package raftkv.client;

import raftkv.proto.kv.v1.ResponseHeader;

/**
 * The node that responded, and the state it had. Part of every result.
 *
 * @param clusterId identity of the cluster, 32 hex digits; empty until a new cluster has formed
 * @param nodeId the responding node
 * @param term its current term
 * @param appliedIndex the last log index that it had applied; pass it to {@link ReadMode#staleFrom}
 *     to read a state that is at least as new
 * @param leaderId the leader that it knows; 0 if none
 * @param leaderEndpoint the advertised address of that leader; empty if none
 * @param deduplicated whether this is the stored response to an earlier attempt of the same write
 * @param retried whether this call retried the write and an earlier attempt may have taken effect,
 *     which would explain {@code deduplicated}
 */
public record AnsweredBy(
    String clusterId,
    int nodeId,
    long term,
    long appliedIndex,
    int leaderId,
    String leaderEndpoint,
    boolean deduplicated,
    boolean retried) {
  /** Creates the header of a request that was not retried. */
  public AnsweredBy(
      String clusterId,
      int nodeId,
      long term,
      long appliedIndex,
      int leaderId,
      String leaderEndpoint,
      boolean deduplicated) {
    this(clusterId, nodeId, term, appliedIndex, leaderId, leaderEndpoint, deduplicated, false);
  }

  static AnsweredBy of(ResponseHeader header, boolean retried) {
    return new AnsweredBy(
        header.getClusterId(),
        header.getNodeId(),
        header.getTerm(),
        header.getAppliedIndex(),
        header.getLeaderId(),
        header.getLeaderEndpoint(),
        header.getDeduplicated(),
        retried);
  }

  /**
   * Whether an earlier call had sent the same write. Only possible for a write with a
   * caller-supplied id; see {@link WriteOptions#withId}.
   */
  public boolean isRepeated() {
    return deduplicated && !retried;
  }
}

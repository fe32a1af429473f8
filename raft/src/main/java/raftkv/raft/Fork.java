package raftkv.raft;

/**
 * This node and another one have committed different entries, which happens only if voters forget
 * what they have acknowledged. Either log may be the only copy of acknowledged writes, so the node
 * must stop and leave its data as it is (safety rule 5.12).
 */
public final class Fork extends RuntimeException {
  private static final long serialVersionUID = 1L;

  Fork(LogPosition own, NodeId peer, LogPosition theirs) {
    super(evidence(own, peer, theirs));
  }

  /** Describes two positions that exclude each other, for the operator. */
  public static String evidence(LogPosition own, NodeId peer, LogPosition theirs) {
    return "this node has committed entry " + own + ", but node " + peer + " has entry " + theirs;
  }
}

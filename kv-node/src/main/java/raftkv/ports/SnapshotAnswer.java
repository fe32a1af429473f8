package raftkv.ports;

/** The answer to a peer that offers a snapshot. */
public sealed interface SnapshotAnswer {
  /** The node takes the snapshot; the pieces go to the sink. */
  record Take(SnapshotSink sink) implements SnapshotAnswer {}

  /**
   * The node has everything that the snapshot covers. This counts as delivered (safety rule 1.3).
   */
  record Have() implements SnapshotAnswer {}

  /**
   * The node does not take it now.
   *
   * @param why the reason, for people
   * @param missingBytes the disk space that the node lacks for it; 0 for any other reason
   */
  record Declined(String why, long missingBytes) implements SnapshotAnswer {
    public Declined(String why) {
      this(why, 0);
    }
  }
}

package raftkv.node.contract;

/**
 * How far a member has caught up, as its leader sees it.
 *
 * @param contactAgeNanos the time since its last reply; -1 if it has never replied to this leader
 * @param responsive whether it has replied within an election timeout
 * @param snapshotBytes the size of the snapshot in flight to it; 0 if there is none
 * @param snapshotSentBytes how much of that snapshot was sent
 * @param promotionBlocker why a learner or wiped voter is not admitted yet, or why a replica could
 *     not be promoted; otherwise empty
 */
public record MemberProgress(
    long contactAgeNanos,
    boolean responsive,
    long snapshotBytes,
    long snapshotSentBytes,
    String promotionBlocker) {

  /** What a node that does not lead reports. */
  public static final MemberProgress UNKNOWN = new MemberProgress(-1, false, 0, 0, "");
}

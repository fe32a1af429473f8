package raftkv.raft;

/**
 * How recently a majority has followed a leader (thesis §6.2).
 *
 * <pre>
 *   since ... followedSince ... confirmed ... contact ... heard ... now
 *
 *   since          the election
 *   followedSince  the same, or the first response after the majority was overdue
 *   heard          the responses of a majority last arrived
 *   contact        the newest round that a majority has responded to was sent
 *   confirmed      the same, for a round that no open offer holds up
 * </pre>
 *
 * <p>A follower is silent from the arrival of its last response, however long that took, so
 * distance and queues are not silence (ADR 112). Only the age in appends, and the delay by offers,
 * count from when a round was sent.
 *
 * <pre>
 *   no majority has responded for       the leader
 *   a heartbeat interval and 250 ms     is overdue: its lease clock stops, and member changes wait
 *   an election timeout                 steps down if the links to a majority have broken
 *   2 s, and an election timeout        steps down
 * </pre>
 */
final class QuorumContact {
  /** How much later than expected the responses to a heartbeat may be. */
  private static final long OVERDUE_NANOS = 250_000_000L;

  final long sinceNanos;

  private final RaftNode node;
  private final Followers followers;
  private final Offers offers;
  private long followedSinceNanos;

  QuorumContact(RaftNode node, Followers followers, Offers offers) {
    this.node = node;
    this.followers = followers;
    this.offers = offers;
    this.sinceNanos = node.now();
    this.followedSinceNanos = sinceNanos;
  }

  /** Called before a follower's response is recorded. */
  void onResponse() {
    if (isOverdue()) {
      followedSinceNanos = node.now();
    }
  }

  long heardNanos() {
    return Math.max(sinceNanos, followers.heardByMajority());
  }

  long contactNanos() {
    return Math.max(sinceNanos, followers.contactByMajority());
  }

  /** The commit index is complete as of this time. */
  private long confirmedNanos() {
    return Math.min(contactNanos(), offers.coveredNanos());
  }

  /** Whether the leader has had its majority too briefly for silence to prove anything. */
  boolean isNew() {
    return node.now() - followedSinceNanos < node.longestTimeoutNanos();
  }

  /** Whether that follower may not have had the time to respond to a new leader. */
  boolean awaitsResponse(Progress progress) {
    return isNew() && progress.contactNanos() < followedSinceNanos;
  }

  /** Whether the responses of a majority are overdue. */
  boolean isOverdue() {
    return node.now() - heardNanos() > toleratedDelayNanos();
  }

  /** See {@link RaftNode#areRoundsDelayed}. */
  boolean areRoundsDelayed() {
    return isOverdue() || contactNanos() - confirmedNanos() > toleratedDelayNanos();
  }

  private long toleratedDelayNanos() {
    return node.config().elections().heartbeatNanos()
        + node.lateness().extraNanos(followers.latenessOfFastestMajority())
        + OVERDUE_NANOS;
  }

  /** A majority that is still connected may be held up by its links or disks, and gets longer. */
  long toleratedSilenceNanos() {
    return followers.isMajorityLinked() ? node.quorumTimeoutNanos() : node.longestTimeoutNanos();
  }
}

package raftkv.raft;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A consistent copy of a node's state, for status and routing.
 *
 * @param role the current role
 * @param term the current term, which may not be durable yet
 * @param leader the leader of that term (this node itself if it leads), or null if unknown
 * @param votedFor the node that has this node's vote in that term, or null
 * @param incarnation the identity of this node's data
 * @param counts whether this node's log names its incarnation (safety rule 5.3)
 * @param clusterId the id in this node's log or snapshot, committed or not, or null
 * @param commitIndex highest index known to be committed
 * @param lastIndex last index of the log
 * @param durableIndex last index of the part of the log that is durable
 * @param appliedIndex highest index reported as applied
 * @param firstIndex first index that the log still holds
 * @param handingOver whether leadership is being transferred and proposals are refused
 * @param leaderContactNanos on a follower, the time of the last message from its leader; on a
 *     leader, when the answers of a majority last arrived; -1 if never
 * @param freshAsOfNanos on a follower, an estimate of the time up to which the applied state is
 *     complete; else, or if unknown, -1. It misses sudden delays, so no read may rely on it
 * @param latenessNanos how late this node's loop runs; 0 if on time
 * @param longestTimeoutNanos how long this node waits for a silent node at most: the longest
 *     election timeout, with the extra time for loops that run late
 * @param peers on a leader, one item for each other member, voter or not, in ascending order; else
 *     empty
 * @param successors on a leader, the members that may take over from it, best first; else empty
 * @param configuration the members by this node's log
 * @param standing what this node is to its cluster
 * @param spareVoters on a leader, how many more voters may fail before the majority is lost; else 0
 * @param changeInProgress on a leader, whether a change of members would have to wait
 */
public record NodeView(
    RoleName role,
    long term,
    @Nullable NodeId leader,
    @Nullable NodeId votedFor,
    Incarnation incarnation,
    boolean counts,
    @Nullable ClusterId clusterId,
    long commitIndex,
    long lastIndex,
    long durableIndex,
    long appliedIndex,
    long firstIndex,
    boolean handingOver,
    long leaderContactNanos,
    long freshAsOfNanos,
    long latenessNanos,
    long longestTimeoutNanos,
    List<PeerView> peers,
    List<NodeId> successors,
    Configuration configuration,
    Standing standing,
    int spareVoters,
    boolean changeInProgress) {
  private static final long NEVER = -1;

  /** The names of the roles. A candidate has one for each phase. */
  public enum RoleName {
    FOLLOWER,
    PRE_CANDIDATE,
    CANDIDATE,
    LEADER
  }

  /**
   * One peer, as its leader sees it.
   *
   * @param matchIndex highest index known to be equal and durable there
   * @param counts whether its answers count
   * @param latenessNanos how late its loop runs, as it last reported
   * @param standing a voter that has not responded in this term is assumed not to be wiped
   * @param responds whether it has responded within the last election timeout
   * @param silenceNanos the time since its last response, or since this leader began to send to it
   * @param needsSnapshot whether it catches up by a snapshot, so that matchIndex stands still
   * @param obstacle what keeps a learner, replica or wiped voter from being admitted, or null
   */
  public record PeerView(
      NodeId node,
      long matchIndex,
      boolean counts,
      long latenessNanos,
      Standing standing,
      boolean responds,
      long silenceNanos,
      boolean needsSnapshot,
      @Nullable Obstacle obstacle) {}

  // Kept whole: one line for each component.
  static NodeView of(RaftNode node) {
    Role role = node.role();
    RaftLog log = node.log();
    Membership membership = node.stable().votingRules().membership();
    Leader leader = role instanceof Leader leading ? leading : null;
    long contact = NEVER;
    long freshAsOf = NEVER;
    if (leader != null) {
      contact = leader.contact.heardNanos();
    } else if (role instanceof Follower follower) {
      contact = follower.leaderContactNanos();
      freshAsOf = follower.freshAsOfNanos();
    }
    return new NodeView(
        role.name(),
        node.term(),
        role.leader(),
        node.stable().hardState().votedFor(),
        node.stable().hardState().incarnation(),
        node.stable().selfCounts(),
        membership == null ? null : membership.clusterId(),
        log.commitIndex(),
        log.lastIndex(),
        node.stable().durableIndex(),
        log.appliedIndex(),
        log.firstIndex(),
        leader != null && leader.transfer.isRunning(),
        contact,
        freshAsOf,
        node.lateness().ownNanos(),
        node.patientTimeoutNanos(),
        leader == null ? List.of() : peersOf(leader, node.now()),
        leader == null ? List.of() : leader.transfer.successors(),
        node.configuration(),
        node.standing(),
        leader == null ? 0 : Math.max(0, leader.followers().rollCall().spare()),
        leader != null && !leader.mayChangeMembers());
  }

  private static List<PeerView> peersOf(Leader leader, long nowNanos) {
    Followers followers = leader.followers();
    List<PeerView> peers = new ArrayList<>();
    for (Progress progress : followers.all()) {
      if (!progress.isDeparting()) {
        peers.add(
            new PeerView(
                progress.peer,
                progress.matchIndex(),
                followers.counts(progress),
                progress.latenessNanos(),
                progress.isDistrusted() && progress.isVoter()
                    ? Standing.WIPED
                    : Standing.ofMember(leader.membership(), progress.peer, progress.identity()),
                followers.responds(progress),
                progress.silenceNanos(nowNanos),
                progress.state() == Progress.State.SNAPSHOT,
                leader.admissions().obstacle(progress)));
      }
    }
    return peers;
  }
}

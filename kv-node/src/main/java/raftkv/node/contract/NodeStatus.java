package raftkv.node.contract;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.raft.Configuration;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;

/**
 * The status of one node at one moment.
 *
 * @param self the node
 * @param raft the state of the Raft core
 * @param stateHash the hash of the state after {@code raft.appliedIndex()}; also given for a fenced
 *     replica, to compare it
 * @param levelHeldBack on the leader: why it does not raise the level of the state, although its
 *     program knows a newer one; else empty
 * @param condition the most important problem, which explains {@code service} but does not decide
 *     it
 * @param fence the durable fence of this replica, or null
 * @param contactAgeNanos on the leader: the time since a majority last answered; on other nodes:
 *     the time since the last message from the leader; -1 if there was none
 * @param leaders the changes of the leader that this node has seen
 * @param uptimeNanos the time since the node started
 * @param waitingRequests the number of unanswered requests
 * @param members all members in ascending order; this node is among them while it is one
 * @param snapshots the stored snapshots, and the log after them
 * @param turns statistics of the event loop
 * @param values the large values on disk
 * @param configuration the latest configuration in this node's log
 * @param wouldFormSecondCluster whether it would do so if it lost its disk (safety rule 13.24)
 */
public record NodeStatus(
    NodeId self,
    NodeView raft,
    StateHash stateHash,
    String levelHeldBack,
    Condition condition,
    Service service,
    @Nullable Fence fence,
    long contactAgeNanos,
    LeaderStatus leaders,
    long uptimeNanos,
    int waitingRequests,
    List<MemberStatus> members,
    SnapshotStatus snapshots,
    TurnStatus turns,
    StoreStatus store,
    ValueStatus values,
    ConfigurationStatus configuration,
    boolean wouldFormSecondCluster) {

  /** This node's role; null while it is not a member. */
  public @Nullable MemberRole role() {
    for (MemberStatus member : members) {
      if (member.node().equals(self)) {
        return member.role();
      }
    }
    return null;
  }

  /** "member", or "learner" or "recovering" if the node is not a full member yet. */
  public String standing() {
    if (condition.kind() == Condition.Kind.RECOVERING || snapshots.arrivingBytes() > 0) {
      return "recovering";
    }
    return raft.counts() ? "member" : "learner";
  }

  /** What the node's own reads have shown (safety rule 2.6). */
  public enum Service {
    /** Its linearizable reads do not complete in time, or its disk hangs. */
    NONE,
    /** It serves, but is draining or has a closed client port. */
    CLOSED,
    READY
  }

  /** Whether clients should use this node. Every readiness probe reports this. */
  public boolean isReady() {
    return service == Service.READY;
  }

  /** Whether the store or the disk is full, so that only deletes are accepted. */
  public boolean isOutOfSpace() {
    return condition.kind() == Condition.Kind.STORE_FULL
        || condition.kind() == Condition.Kind.DISK_FULL;
  }

  /**
   * A member as this node sees it.
   *
   * @param isLeader whether the member leads, as far as this node knows
   * @param linkState the state of this node's link to the member; empty for this node itself
   * @param matchIndex the highest index that is known to be durable on the member; 0 unless this
   *     node leads
   * @param lagEntries the number of entries that the member lacks; 0 unless this node leads
   * @param counts whether the member counts towards a majority; false unless this node leads
   * @param address from the configuration, or before the first change from this node's options
   * @param role only the leader and the member itself can tell a wiped voter from a voter
   * @param progress {@link MemberProgress#UNKNOWN} unless this node leads
   */
  public record MemberStatus(
      NodeId node,
      boolean isLeader,
      String linkState,
      long matchIndex,
      long lagEntries,
      boolean counts,
      String address,
      MemberRole role,
      MemberProgress progress) {

    /** A member as a configuration lists it, without what only a leader knows. */
    public static MemberStatus listed(
        Configuration configuration,
        Map<NodeId, String> startupAddresses,
        NodeId node,
        boolean isLeader,
        String linkState) {
      Membership latest = configuration.latest();
      String recorded = latest == null ? null : latest.address(node);
      String address = recorded == null ? startupAddresses.getOrDefault(node, "") : recorded;
      MemberRole role = MemberRole.VOTER;
      if (latest != null && !latest.isVoter(node)) {
        role = latest.isReplica(node) ? MemberRole.REPLICA : MemberRole.LEARNER;
      }
      return new MemberStatus(
          node, isLeader, linkState, 0, 0, false, address, role, MemberProgress.UNKNOWN);
    }

    /** The same member, known to be a voter that has lost its data. */
    public MemberStatus asWiped() {
      return new MemberStatus(
          node,
          isLeader,
          linkState,
          matchIndex,
          lagEntries,
          counts,
          address,
          MemberRole.WIPED,
          progress);
    }

    /** The same member with what its leader knows. */
    public MemberStatus withReplication(
        long match, long lag, boolean counted, MemberProgress known) {
      return new MemberStatus(node, isLeader, linkState, match, lag, counted, address, role, known);
    }
  }

  /**
   * The changes of the leader since this node started.
   *
   * @param changes the number of times that another node led than before
   * @param last the newest ones, newest first; also those after which the same node leads again
   */
  public record LeaderStatus(long changes, List<LeaderChange> last) {
    /** Nothing seen yet. */
    public static final LeaderStatus NONE = new LeaderStatus(0, List.of());
  }

  /**
   * A change of the leader as this node saw it.
   *
   * @param cause what this node noticed first, as in its log; empty if nothing
   * @param atNanos when this node knew the new leader, by the loop's clock
   * @param lengthNanos the time from the last sign of the old leader, or the cause, until then
   */
  public record LeaderChange(
      NodeId leader, long term, String cause, long atNanos, long lengthNanos) {}

  /**
   * The snapshots and the log after them. Sizes are in bytes.
   *
   * @param lastIndex the last index in the newest snapshot; 0 if there is none
   * @param lastBytes the size of the newest snapshot's file
   * @param logBytes the size of the entries applied after it
   * @param storedLogBytes the size of the log's files
   * @param writing whether a snapshot is being written
   * @param arrivingBytes the size of the snapshot that a peer is sending; 0 if there is none
   * @param damaged the number of snapshots that the running node has found damaged or missing
   */
  public record SnapshotStatus(
      long lastIndex,
      long lastBytes,
      long logBytes,
      long storedLogBytes,
      boolean writing,
      long arrivingBytes,
      long damaged) {}

  /**
   * Statistics of the loop's turns since the start.
   *
   * @param turns the number of turns
   * @param totalNanos the total time of all turns
   * @param longestNanos the time of the longest turn
   * @param slowTurns the number of turns that took more than 50 ms
   */
  public record TurnStatus(long turns, long totalNanos, long longestNanos, long slowTurns) {}

  /**
   * The capacity of the store.
   *
   * @param maxIndexBytes the size of the data in memory above which the store is full
   * @param maxLeases the number of leases above which grants are refused
   * @param historyAgeNanos how far back the history reaches, at least
   */
  public record StoreStatus(
      long maxIndexBytes, long maxLeases, boolean isFull, long historyAgeNanos) {
    /** Before the state is loaded. */
    public static final StoreStatus UNKNOWN = new StoreStatus(0, 0, false, 0);
  }

  /**
   * The large values on disk. Totals count from startup.
   *
   * @param fileBytes the size of the value files, without the WAL
   * @param damaged the number of values that are damaged and not repaired yet
   * @param repaired the total number of repaired values
   * @param scrubbedBytes the total size of the values that the scrub has checked
   * @param scrubs the total number of complete scrubs
   * @param reservedBytes the free disk space that puts may not use
   */
  public record ValueStatus(
      long fileBytes,
      long damaged,
      long repaired,
      long scrubbedBytes,
      long scrubs,
      long reservedBytes) {
    public static final ValueStatus UNKNOWN = new ValueStatus(0, 0, 0, 0, 0, 0);
  }
}

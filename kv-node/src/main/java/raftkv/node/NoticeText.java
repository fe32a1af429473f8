package raftkv.node;

import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.node.turn.TextFormat;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;
import raftkv.raft.Notice;

/**
 * The log lines for the core's notices. The documentation names some of them
 * (docs/troubleshooting.md).
 */
final class NoticeText {
  private NoticeText() {}

  /** Returns the line without node and term, or null if the notice is not logged. */
  // Kept whole: one table, in which a missing notice fails to compile.
  static @Nullable String of(Notice notice, @Nullable NodeId knownLeader) {
    return switch (notice) {
      case Notice.ElectionTimeout timeout -> electionTimeout(timeout);
      case Notice.LeaderLinkLost lost -> linkLost(lost);
      case Notice.BecameCandidate(_, boolean transfer) ->
          transfer
              ? leader(knownLeader) + " handed over leadership: became candidate in an election"
              : "became candidate";
      case Notice.BecameLeader became ->
          "elected leader for term "
              + became.term()
              + " with votes of "
              + TextFormat.list(became.votes());
      case Notice.FollowsLeader follows ->
          "following leader " + follows.leader() + " of term " + follows.term();
      case Notice.SteppedDown down ->
          "stepping down: saw term " + down.term() + " from " + down.seenFrom();
      case Notice.QuorumLost(_, long silenceNanos) ->
          "stepping down: no majority has answered for " + TextFormat.millis(silenceNanos);
      case Notice.VoteGranted granted ->
          "voted for " + granted.candidate() + " in term " + granted.term();
      case Notice.LogTruncated(long fromIndex, long lastIndexBefore) ->
          "truncated log from index "
              + fromIndex
              + " to "
              + lastIndexBefore
              + ": it conflicts with the leader";
      case Notice.DoesNotCount(var own) ->
          "this node cannot vote yet: its data directory is new to the cluster, so it"
              + " replicates, but does not count toward a quorum until the leader admits it"
              + (" incarnation=" + own);
      case Notice.Counts(var own) -> "this node is a voting member incarnation=" + own;
      case Notice.Superseded(var old, var drawn) ->
          "an older volume is in place: the data directory is outdated, and its incarnation "
              + old
              + " was superseded; rejoining as "
              + drawn;
      case Notice.Admitting(var node, var incarnation) ->
          "admitting member " + node + " with incarnation " + incarnation + ": it has caught up";
      case Notice.EntriesLost lost -> entriesLost(lost);
      case Notice.MajorityLost lost ->
          "no leader can ever be elected: members "
              + TextFormat.list(lost.lost())
              + " have lost their data, and the rest are not a quorum; remount their data directories,"
              + " or rebuild the cluster with kv-server restore";
      case Notice.ClusterFormed(var clusterId) -> "cluster formed with id " + clusterId;
      case Notice.TransferStarted(var target) -> "transferring leadership to " + target;
      case Notice.TransferSent(var target) -> "asked " + target + " to take over leadership";
      case Notice.TransferFailed(var target) ->
          "leadership transfer failed: " + target + " did not take over in time";
      case Notice.BecamePreCandidate _, Notice.WaitingForMembers _, Notice.Removed _ -> null;
    };
  }

  /**
   * What a node without a leader waits for: those members that it cannot reach, or else their
   * votes.
   *
   * @param isNewCluster whether the cluster has yet to form
   */
  static String waiting(
      List<NodeId> members, Function<NodeId, String> links, boolean isNewCluster) {
    StringJoiner absent = new StringJoiner(", ");
    for (NodeId member : members) {
      String link = links.apply(member);
      if (!link.equals(Transport.CONNECTED)) {
        absent.add("member " + member + " (connection: " + link + ")");
      }
    }
    if (absent.length() == 0) {
      return "waiting for an election: connected to "
          + TextFormat.list(members)
          + ", but no leader is elected yet";
    }
    String why =
        isNewCluster
            ? "a new cluster forms when all its members are up"
            : "no leader can be elected";
    return "waiting for " + absent + ": " + why;
  }

  private static String entriesLost(Notice.EntriesLost lost) {
    return "member "
        + lost.node()
        + " has lost entries that it acknowledged, up to index "
        + lost.acknowledged()
        + ": it runs on an older copy of its data directory, or its disk ignores fsync; sending them"
        + " again"
        + (lost.distrusted() ? ", and it does not vote until it is readmitted" : "");
  }

  private static String electionTimeout(Notice.ElectionTimeout timeout) {
    return timeout.leader() == null
        ? "election timeout: no leader for "
            + TextFormat.millis(timeout.silenceNanos())
            + ", starting pre-vote"
        : "heartbeat timeout: no message from "
            + leader(timeout.leader())
            + " for "
            + TextFormat.millis(timeout.silenceNanos())
            + ", starting pre-vote";
  }

  private static String linkLost(Notice.LeaderLinkLost lost) {
    return "connection to "
        + leader(lost.leader())
        + " lost, last heartbeat "
        + TextFormat.millis(lost.silenceNanos())
        + " ago: not waiting for the election timeout of "
        + TextFormat.millis(lost.timeoutNanos())
        + ", starting pre-vote";
  }

  private static String leader(@Nullable NodeId leader) {
    return leader == null ? "the leader" : "leader " + leader;
  }
}

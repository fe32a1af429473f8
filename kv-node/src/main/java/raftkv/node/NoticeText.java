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

  // Kept whole: a table from notice to text, one row each.
  /** Returns the line without node and term, or null if the notice is not logged. */
  static @Nullable String of(Notice notice, @Nullable NodeId knownLeader) {
    if (notice instanceof Notice.ElectionTimeout timeout) {
      return electionTimeout(timeout);
    } else if (notice instanceof Notice.LeaderLinkLost lost) {
      return linkLost(lost);
    } else if (notice instanceof Notice.BecameCandidate became) {
      return became.transfer()
          ? leader(knownLeader) + " handed over leadership: became candidate in an election"
          : "became candidate";
    } else if (notice instanceof Notice.BecameLeader became) {
      return "elected leader for term "
          + became.term()
          + " with votes of "
          + TextFormat.list(became.votes());
    } else if (notice instanceof Notice.FollowsLeader follows) {
      return "following leader " + follows.leader() + " of term " + follows.term();
    } else if (notice instanceof Notice.SteppedDown down) {
      return "stepping down: saw term " + down.term() + " from " + down.seenFrom();
    } else if (notice instanceof Notice.QuorumLost lost) {
      return "stepping down: no majority has answered for "
          + TextFormat.millis(lost.silenceNanos());
    } else if (notice instanceof Notice.VoteGranted granted) {
      return "voted for " + granted.candidate() + " in term " + granted.term();
    } else if (notice instanceof Notice.LogTruncated cut) {
      return "truncated log from index "
          + cut.fromIndex()
          + " to "
          + cut.lastIndexBefore()
          + ": it conflicts with the leader";
    }
    return ofMembership(notice);
  }

  private static @Nullable String ofMembership(Notice notice) {
    if (notice instanceof Notice.DoesNotCount does) {
      return "this node cannot vote yet: its data directory is new to the cluster, so it"
          + " replicates, but does not count toward a quorum until the leader admits it"
          + (" incarnation=" + does.own());
    } else if (notice instanceof Notice.Counts counts) {
      return "this node is a voting member incarnation=" + counts.own();
    } else if (notice instanceof Notice.Superseded superseded) {
      return "an older volume is in place: the data directory is outdated, and its incarnation "
          + superseded.old()
          + " was superseded; rejoining as "
          + superseded.drawn();
    } else if (notice instanceof Notice.Admitting admitting) {
      return "admitting member "
          + admitting.node()
          + " with incarnation "
          + admitting.incarnation()
          + ": it has caught up";
    } else if (notice instanceof Notice.EntriesLost lost) {
      return entriesLost(lost);
    } else if (notice instanceof Notice.MajorityLost lost) {
      return "no leader can ever be elected: members "
          + TextFormat.list(lost.lost())
          + " have lost their data, and the rest are not a quorum; remount their data directories,"
          + " or rebuild the cluster with kv-server restore";
    } else if (notice instanceof Notice.ClusterFormed formed) {
      return "cluster formed with id " + formed.clusterId();
    } else if (notice instanceof Notice.TransferStarted started) {
      return "transferring leadership to " + started.target();
    } else if (notice instanceof Notice.TransferSent sent) {
      return "asked " + sent.target() + " to take over leadership";
    } else if (notice instanceof Notice.TransferFailed failed) {
      return "leadership transfer failed: " + failed.target() + " did not take over in time";
    }
    return null;
  }

  /**
   * What a node without a leader waits for: those members that it cannot reach, or else their
   * votes.
   *
   * @param forms whether the cluster is new
   */
  static String waiting(List<NodeId> members, Function<NodeId, String> links, boolean forms) {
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
        forms ? "a new cluster forms when all its members are up" : "no leader can be elected";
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

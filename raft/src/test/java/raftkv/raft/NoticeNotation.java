package raftkv.raft;

/** The text for each kind of notice, without times, which are random. */
final class NoticeNotation {
  private NoticeNotation() {}

  // Kept whole: one table, in which a missing notice fails to compile.
  static String text(Notice notice) {
    return switch (notice) {
      case Notice.ElectionTimeout n ->
          "election timeout, leader was " + Notation.orNone(n.leader());
      case Notice.LeaderLinkLost n -> "link to leader " + n.leader() + " lost";
      case Notice.BecamePreCandidate n -> "became pre-candidate for term " + n.prospectiveTerm();
      case Notice.BecameCandidate n ->
          "became candidate for term " + n.term() + (n.transfer() ? ", asked to" : "");
      case Notice.BecameLeader n ->
          "became leader of term " + n.term() + " with votes of " + Notation.list(n.votes());
      case Notice.FollowsLeader n -> "follows " + n.leader() + " in term " + n.term();
      case Notice.SteppedDown n -> "stepped down: saw term " + n.term() + " from " + n.seenFrom();
      case Notice.QuorumLost n -> "stepped down: no majority answers in term " + n.term();
      case Notice.VoteGranted n -> "votes for " + n.candidate() + " in term " + n.term();
      case Notice.LogTruncated n ->
          "cuts its log at " + n.fromIndex() + " (ended at " + n.lastIndexBefore() + ")";
      case Notice.WaitingForMembers n -> "waits for members " + Notation.list(n.missing());
      case Notice.DoesNotCount _ -> "does not count";
      case Notice.Counts _ -> "counts";
      case Notice.Superseded _ -> "finds itself superseded, and draws a new incarnation";
      case Notice.Removed n -> "was removed at " + n.index() + ", and draws a new incarnation";
      case Notice.Admitting n -> "proposes to admit " + n.node();
      case Notice.EntriesLost n ->
          "finds that " + n.node() + " lost entries" + (n.distrusted() ? ", distrusts it" : "");
      case Notice.MajorityLost n ->
          "sees no way to a majority: " + Notation.list(n.lost()) + " do not count";
      case Notice.ClusterFormed _ -> "knows the cluster formed";
      case Notice.TransferStarted n -> "hands over to " + n.target();
      case Notice.TransferSent n -> "asked " + n.target() + " to campaign";
      case Notice.TransferFailed n -> "goes on: " + n.target() + " did not take over";
    };
  }
}

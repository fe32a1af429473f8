package raftkv.raft;

/**
 * Checks messages when they are sent: each must be covered by bytes that are durable on the
 * sender's disk (safety rules 1.1 to 1.3).
 */
final class WireCheck {
  private final TestDisk disk;
  private final Envelope envelope;

  WireCheck(TestNode sender, Envelope envelope) {
    this.disk = sender.disk();
    this.envelope = envelope;
  }

  void check() {
    Check.that(
        disk.hardState().term() == envelope.term(),
        "the term of a message is durable",
        disk.hardState().term(),
        envelope.term());
    checkMessage();
  }

  private void checkMessage() {
    NodeId vote = disk.hardState().votedFor();
    switch (envelope.message()) {
      case RaftMessage.PreVote(long term, _) ->
          Check.that(term == envelope.term() + 1, "a pre-vote is about the next term");
      case RaftMessage.PreVoteReply reply -> checkIdentity(reply.identity());
      case RaftMessage.RequestVote(var last, _) -> {
        Check.that(envelope.from().equals(vote), "a candidate's own vote is durable");
        Check.that(disk.holds(last), "the log that a candidate claims is durable");
      }
      case RaftMessage.RequestVoteReply(boolean granted, var identity) -> {
        checkIdentity(identity);
        Check.that(!granted || envelope.to().equals(vote), "a vote is durable before it is given");
      }
      case RaftMessage.AppendEntries _, RaftMessage.TimeoutNow _ ->
          Check.that(envelope.from().equals(vote), "a leader voted for itself");
      case RaftMessage.AppendEntriesReply reply -> {
        checkIdentity(reply.identity());
        Check.that(
            reply.matchIndex() <= Math.max(disk.snapshotIndex(), disk.last().index()),
            "what is acknowledged is durable",
            reply.matchIndex(),
            disk.last().index());
      }
      case RaftMessage.ReadIndex read -> {
        Check.that(read.question() > 0, "questions are numbered from 1");
        checkIdentity(Check.present(read.identity(), "a question names its sender"));
      }
      case RaftMessage.ReadIndexReply reply ->
          Check.that(reply.readIndex() >= 0, "a read index is not negative");
    }
  }

  private void checkIdentity(VoterIdentity identity) {
    HardState durable = disk.hardState();
    Check.that(
        durable.incarnation().equals(identity.incarnation())
            && durable.admitted() == identity.admitted(),
        "the incarnation in an answer is durable");
  }
}

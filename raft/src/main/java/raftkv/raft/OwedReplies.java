package raftkv.raft;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Replies that do not depend on the role. There is at most one of each kind for each peer, and its
 * content is computed from the state when it may be sent. So a repeated question costs nothing, and
 * nothing is promised before it is durable.
 */
final class OwedReplies {
  private static final class Owed {
    RaftMessage.@Nullable PreVoteReply preVote;
    boolean vote;
    boolean mayGrant;
    boolean append;
    long refusedQuestion;

    boolean isNothing() {
      return preVote == null && !vote && !append && refusedQuestion == 0;
    }
  }

  private final SortedMap<NodeId, Owed> owed = new TreeMap<>();

  /** Owes the reply to a pre-vote, which promises nothing. */
  void preVote(NodeId to, RaftMessage.PreVoteReply reply) {
    of(to).preVote = reply;
  }

  /**
   * Owes the reply to a request for a vote. It grants the vote if the hard state then names that
   * node.
   */
  void vote(NodeId to) {
    of(to).vote = true;
    of(to).mayGrant = true;
  }

  /**
   * Owes a refusal, whatever the hard state says. The node that got this term's vote may have lost
   * its data since then, and ask again with an empty log.
   */
  void refuseVote(NodeId to) {
    of(to).vote = true;
    of(to).mayGrant = false;
  }

  /**
   * Owes a reply to a leader of an older term, which has to learn this node's term (safety rule
   * 1.1).
   */
  void staleAppend(NodeId to) {
    of(to).append = true;
  }

  /** Refuses a read index for that question and all earlier ones. */
  void refuseQuestion(NodeId to, long question) {
    of(to).refusedQuestion = question;
  }

  /**
   * Sends the replies that may be sent now. The current term is durable.
   *
   * @param hardState the newest hard state, with this term's vote
   * @param voteDurable whether that vote is durable
   */
  void emit(
      ReadyBuilder ready,
      HardState hardState,
      boolean voteDurable,
      VoterIdentity identity,
      Abilities abilities) {
    NodeId votedFor = hardState.votedFor();
    for (Map.Entry<NodeId, Owed> entry : owed.entrySet()) {
      boolean granted = entry.getValue().mayGrant && entry.getKey().equals(votedFor);
      emit(ready, entry.getKey(), entry.getValue(), granted, voteDurable || !granted, identity);
      if (entry.getValue().append) {
        entry.getValue().append = false;
        ready.send(
            entry.getKey(), new RaftMessage.AppendEntriesReply(0, 0, null, identity, abilities));
      }
    }
    owed.values().removeIf(Owed::isNothing);
  }

  private static void emit(
      ReadyBuilder ready,
      NodeId to,
      Owed o,
      boolean granted,
      boolean voteMaySpeak,
      VoterIdentity identity) {
    if (o.vote && voteMaySpeak) {
      o.vote = false;
      ready.send(to, new RaftMessage.RequestVoteReply(granted, identity));
    }
    // A pre-vote that overtook the vote would make its receiver give up an election that it wins.
    RaftMessage.PreVoteReply preVote = o.preVote;
    if (preVote != null && !o.vote) {
      ready.send(to, preVote.with(identity));
      o.preVote = null;
    }
    if (o.refusedQuestion > 0) {
      ready.send(to, new RaftMessage.ReadIndexReply(o.refusedQuestion, 0));
      o.refusedQuestion = 0;
    }
  }

  private Owed of(NodeId peer) {
    return owed.computeIfAbsent(peer, p -> new Owed());
  }
}

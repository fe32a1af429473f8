package raftkv.simulation.check;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Envelope;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.VoterIdentity;
import raftkv.simulation.findings.Violations;

/**
 * Checks the read index that a leader gives to a follower. Before the answer, a majority of nodes
 * that count has echoed a round that was sent after the question, in the same term (safety rule
 * 2.1). The index is at least what any node had applied when the leader received the question.
 *
 * <p>If the asker counts, and is a majority with the leader, the question replaces the round. Then
 * the index is at least what was applied when the question was sent (safety rule 2.7).
 */
final class ReadRounds {
  private static final String CHECKER = "read rounds";

  private record Question(NodeId asker, NodeId leader, long number) {}

  /**
   * The leader's term, round and configuration, and the committed index, when the question arrived.
   */
  private record Moment(long term, long round, long configurationIndex, long committed) {}

  /** The asker's term and identity, and the committed index, when the question left. */
  private record Departure(long term, @Nullable VoterIdentity identity, long committed) {}

  private final Violations violations;
  private final NodeLogs logs;
  private final CommittedLog committed;

  /** By node: the term in which it leads, its newest round, and what each peer has echoed. */
  private final long[] terms;

  private final long[] rounds;
  private final long[][] echoes;

  /** For look-up only. */
  private final Map<Question, Moment> asked = new HashMap<>();

  private final Map<Question, Departure> departures = new HashMap<>();

  ReadRounds(Violations violations, NodeLogs logs, CommittedLog committed) {
    this.violations = violations;
    this.logs = logs;
    this.committed = committed;
    int nodes = logs.nodeCount() + 1;
    this.terms = new long[nodes];
    this.rounds = new long[nodes];
    this.echoes = new long[nodes][nodes];
  }

  void sent(Envelope envelope) {
    int from = envelope.from().value();
    switch (envelope.message()) {
      case RaftMessage.AppendEntries append -> {
        if (terms[from] != envelope.term()) {
          terms[from] = envelope.term();
          rounds[from] = 0;
          echoes[from] = new long[echoes.length];
        }
        rounds[from] = Math.max(rounds[from], append.round());
      }
      case RaftMessage.ReadIndex message ->
          departures.put(
              new Question(envelope.from(), envelope.to(), message.question()),
              new Departure(envelope.term(), message.identity(), committed.lastIndex()));
      case RaftMessage.ReadIndexReply reply -> checkAnswer(envelope, reply);
      default -> {}
    }
  }

  void delivered(Envelope envelope) {
    int to = envelope.to().value();
    ConfigurationHistory history = logs.of(envelope.to()).configurations;
    if (envelope.message() instanceof RaftMessage.ReadIndex message) {
      asked.putIfAbsent(
          new Question(envelope.from(), envelope.to(), message.question()),
          new Moment(terms[to], rounds[to], history.latest().index(), committed.lastIndex()));
    } else if (envelope.message() instanceof RaftMessage.AppendEntriesReply reply
        && terms[to] == envelope.term()
        && (history.mayCount(envelope.from(), reply.identity())
            || !history.latest().isVoter(envelope.from()))) {
      // A learner's echo counts only if the learner is promoted before the read is confirmed.
      long[] heard = echoes[to];
      heard[envelope.from().value()] = Math.max(heard[envelope.from().value()], reply.round());
    }
  }

  private void checkAnswer(Envelope envelope, RaftMessage.ReadIndexReply reply) {
    Question question = new Question(envelope.to(), envelope.from(), reply.question());
    Moment moment = asked.get(question);
    Departure departure = departures.get(question);
    if (moment == null || departure == null || reply.readIndex() == 0) {
      return;
    }
    List<ObservedConfiguration> inForce =
        logs.of(envelope.from()).configurations.since(moment.configurationIndex);
    boolean needsRound = inForce.stream().noneMatch(each -> arePartners(envelope, departure, each));
    if (needsRound) {
      checkRound(envelope, moment, inForce);
    }
    long needed = needsRound ? moment.committed : departure.committed;
    if (reply.readIndex() < needed) {
      throw violations.violated(
          CHECKER, envelope + ": " + needed + " was applied before it was asked");
    }
  }

  private static boolean arePartners(
      Envelope answer, Departure departure, ObservedConfiguration configuration) {
    VoterIdentity identity = departure.identity;
    return identity != null
        && departure.term == answer.term()
        && configuration.counts(answer.to(), identity)
        && configuration.hasMajority(
            voter -> voter.equals(answer.from()) || voter.equals(answer.to()));
  }

  private void checkRound(Envelope envelope, Moment moment, List<ObservedConfiguration> inForce) {
    int leader = envelope.from().value();
    long before = moment.term == terms[leader] ? moment.round : 0;
    Predicate<NodeId> confirms =
        voter -> voter.value() == leader || echoes[leader][voter.value()] > before;
    if (inForce.stream().noneMatch(configuration -> configuration.hasMajority(confirms))) {
      throw violations.violated(
          CHECKER,
          envelope + ": no majority of " + inForce + " has confirmed a round after " + before);
    }
  }
}

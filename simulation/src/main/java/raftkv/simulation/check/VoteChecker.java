package raftkv.simulation.check;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Envelope;
import raftkv.raft.HardState;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.Write;
import raftkv.simulation.findings.Violations;

/**
 * Checks that each leader was elected by a majority of the voters in its log, and that each vote
 * went to a log at least as up to date as the voter's (Raft §5.2, §5.4.1, safety rules 5.2, 5.3,
 * 13.2).
 */
final class VoteChecker {
  private static final String CHECKER = "elections";

  private record Candidacy(NodeId candidate, long term) {}

  private final Violations violations;
  private final NodeLogs logs;

  /** The last log position of each candidate. Like the other maps, it is never iterated. */
  private final Map<Candidacy, LogPosition> ends = new HashMap<>();

  /** The nodes whose votes have reached a candidate and may count. */
  private final Map<Candidacy, Set<NodeId>> votes = new HashMap<>();

  private final Set<Candidacy> checked = new HashSet<>();

  VoteChecker(Violations violations, NodeLogs logs) {
    this.violations = violations;
    this.logs = logs;
  }

  void sent(Envelope envelope) {
    Candidacy candidacy = new Candidacy(envelope.from(), envelope.term());
    if (envelope.message() instanceof RaftMessage.RequestVote request) {
      ends.put(candidacy, request.last());
    } else if (envelope.message() instanceof RaftMessage.AppendEntries && checked.add(candidacy)) {
      checkElected(candidacy);
    }
  }

  void delivered(Envelope envelope) {
    if (envelope.message() instanceof RaftMessage.RequestVoteReply reply && reply.granted()) {
      Candidacy candidacy = new Candidacy(envelope.to(), envelope.term());
      LogPosition end = ends.get(candidacy);
      boolean forms = end != null && end.isZero();
      if (forms
          || logs.of(envelope.to()).configurations.mayCount(envelope.from(), reply.identity())) {
        votes.computeIfAbsent(candidacy, unseen -> new HashSet<>()).add(envelope.from());
      }
    }
  }

  private void checkElected(Candidacy elected) {
    Set<NodeId> granted = new TreeSet<>(votes.getOrDefault(elected, Collections.emptySet()));
    granted.add(elected.candidate);
    ObservedConfiguration own = logs.of(elected.candidate).configurations.beforeTerm(elected.term);
    boolean forms = own.index() == 0;
    boolean enough = forms ? hasAllFounders(granted) : own.hasMajority(granted::contains);
    if (!enough) {
      throw violations.violated(
          CHECKER,
          "node "
              + elected.candidate
              + " leads term "
              + elected.term
              + " with the votes of "
              + granted
              + ", but needs "
              + (forms ? "all founders" : "a majority of " + own));
    }
  }

  private boolean hasAllFounders(Set<NodeId> granted) {
    return IntStream.rangeClosed(1, logs.founders())
        .allMatch(id -> granted.contains(new NodeId(id)));
  }

  /** Checks a vote before it is written: the candidate asked for it, with an up-to-date log. */
  void appended(NodeId voter, Write write) {
    NodeId candidate = write.hardState().votedFor();
    LogCopy log = logs.of(voter).written;
    boolean isNew =
        write.hardState().term() > log.hardState().term() || log.hardState().votedFor() == null;
    checkOneVote(voter, log.hardState(), write.hardState());
    if (candidate == null || candidate.equals(voter) || !isNew) {
      return;
    }
    @Nullable LogPosition end = ends.get(new Candidacy(candidate, write.hardState().term()));
    if (end == null) {
      throw violations.violated(
          CHECKER, "node " + voter + " votes for " + candidate + ", which never asked for it");
    }
    if (!end.isZero() && write.reset() == null && write.cutAt() == 0 && isBehind(end, log.last())) {
      throw violations.violated(
          CHECKER,
          "node " + voter + " has " + log.last() + " and votes for " + candidate + " with " + end);
    }
  }

  private void checkOneVote(NodeId voter, HardState before, HardState after) {
    NodeId first = before.votedFor();
    boolean same =
        before.term() == after.term() && before.incarnation().equals(after.incarnation());
    if (same && first != null && !first.equals(after.votedFor())) {
      throw violations.violated(
          CHECKER, "node " + voter + " voted for " + first + ", and now: " + after);
    }
  }

  private static boolean isBehind(LogPosition end, LogPosition other) {
    return end.term() < other.term() || (end.term() == other.term() && end.index() < other.index());
  }
}

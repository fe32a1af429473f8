package raftkv.simulation.check;

import java.util.List;
import java.util.function.Predicate;
import raftkv.raft.Envelope;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.simulation.findings.Violations;

/**
 * Checks the commit index of leaders: a leader advances it only to an entry of its own term that is
 * durable on a majority of the voters in its latest configuration (Raft §5.4.2, safety rules 2.2,
 * 5.3, 13.2).
 */
final class CommitChecker {
  private static final String CHECKER = "commit rule";

  private final Violations violations;
  private final NodeLogs logs;

  /** By node: the term that it leads, and the commit index that it sent last. */
  private final long[] terms;

  private final long[] said;

  /** By node: the index of its latest configuration when it last sent an append. */
  private final long[] configured;

  /** The highest index that any node knows to be committed. */
  private long highest;

  CommitChecker(Violations violations, NodeLogs logs) {
    this.violations = violations;
    this.logs = logs;
    this.terms = new long[logs.nodeCount() + 1];
    this.configured = new long[logs.nodeCount() + 1];
    this.said = new long[logs.nodeCount() + 1];
  }

  long highest() {
    return highest;
  }

  void applied(long index) {
    highest = Math.max(highest, index);
  }

  void sent(Envelope envelope) {
    if (!(envelope.message() instanceof RaftMessage.AppendEntries append)) {
      return;
    }
    highest = Math.max(highest, append.leaderCommit());
    int leader = envelope.from().value();
    if (terms[leader] != envelope.term()) {
      terms[leader] = envelope.term();
      said[leader] = append.leaderCommit();
    } else if (append.leaderCommit() > said[leader]) {
      said[leader] = append.leaderCommit();
      check(envelope.from(), envelope.term(), append.leaderCommit());
    }
    configured[leader] = logs.of(envelope.from()).configurations.latest().index();
  }

  private void check(NodeId leader, long term, long index) {
    NodeLogs.NodeLog log = logs.of(leader);
    long found = log.written.termAt(index);
    if (found != LogCopy.NONE && found != term) {
      throw violations.violated(
          CHECKER, "leader " + leader + "@" + term + " commits " + index + "@" + found);
    }
    LogPosition position = new LogPosition(index, term);
    Predicate<NodeId> holds =
        voter ->
            logs.hasHeld(voter, position, identity -> log.configurations.mayCount(voter, identity));
    // The leader may have committed first and changed the configuration later in the same turn.
    List<ObservedConfiguration> inForce =
        log.configurations.since(Math.max(index, configured[leader.value()]));
    if (inForce.stream().noneMatch(configuration -> configuration.hasMajority(holds))) {
      throw violations.violated(
          CHECKER,
          "leader " + leader + " commits " + position + " without a majority of " + inForce);
    }
  }
}

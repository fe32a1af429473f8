package raftkv.simulation.check;

import raftkv.raft.Envelope;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.simulation.findings.Violations;

/**
 * Checks the commit index of leaders: a leader advances it only to an entry of its own term that is
 * durable on a majority of nodes that count (Raft §5.4.2, safety rules 2.2, 5.3).
 */
final class CommitChecker {
  private static final String CHECKER = "commit rule";

  private final Violations violations;
  private final NodeLogs logs;

  /** By node: the term that it leads, and the commit index that it sent last. */
  private final long[] terms;

  private final long[] said;

  /** The highest index that any node knows to be committed. */
  private long highest;

  CommitChecker(Violations violations, NodeLogs logs) {
    this.violations = violations;
    this.logs = logs;
    this.terms = new long[logs.nodeCount() + 1];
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
  }

  private void check(NodeId leader, long term, long index) {
    NodeLogs.NodeLog log = logs.of(leader);
    long found = log.written.termAt(index);
    if (found != LogCopy.NONE && found != term) {
      throw violations.violated(
          CHECKER, "leader " + leader + "@" + term + " commits " + index + "@" + found);
    }
    int holders = logs.countingHolders(log.names, index, term);
    if (holders <= logs.nodeCount() / 2) {
      throw violations.violated(
          CHECKER,
          "leader "
              + leader
              + "@"
              + term
              + " commits "
              + index
              + ", of those that count "
              + holders
              + " have it on disk");
    }
  }
}

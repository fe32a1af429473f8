package raftkv.simulation.check;

import java.util.HashSet;
import java.util.Set;
import raftkv.raft.Envelope;
import raftkv.raft.NodeId;
import raftkv.raft.RaftMessage;
import raftkv.raft.Write;
import raftkv.simulation.findings.EventCounts;
import raftkv.simulation.findings.Violations;

/**
 * Checks Election Safety (at most one leader per term), Leader Append-Only (a leader does not
 * truncate its log) and Leader Completeness (a leader has all committed entries).
 */
final class ElectionChecker {
  private static final String CHECKER = "elections";

  private final Violations violations;
  private final NodeLogs logs;
  private final CommittedLog committed;
  private final EventCounts counts;

  /** By term: the leader's number, 0 if none is known. */
  private final LongList leaders = new LongList();

  /** The nodes that have led since their process started. */
  private final Set<NodeId> ledSinceStart = new HashSet<>();

  private long lastLeader;

  ElectionChecker(
      Violations violations, NodeLogs logs, CommittedLog committed, EventCounts counts) {
    this.counts = counts;
    this.violations = violations;
    this.logs = logs;
    this.committed = committed;
  }

  /** Number of the node that began to lead last, 0 if none has yet. */
  int lastLeader() {
    return (int) lastLeader;
  }

  /** A former leader starts as a follower, and may replace its log by a snapshot of its term. */
  void started(NodeId node) {
    ledSinceStart.remove(node);
  }

  void sent(Envelope envelope) {
    if (envelope.message() instanceof RaftMessage.AppendEntries) {
      leads(envelope.from(), envelope.term());
    }
  }

  private void leads(NodeId node, long term) {
    ledSinceStart.add(node);
    while (leaders.size() <= term) {
      leaders.add(0);
    }
    long before = leaders.at((int) term);
    if (before == 0) {
      leaders.set((int) term, node.value());
      counts.count(EventCounts.Kind.LEADER_CHANGE, lastLeader != node.value() ? 1 : 0);
      lastLeader = node.value();
      committed.checkHeldBy(node, logs.of(node).written, term);
    } else if (before != node.value()) {
      throw violations.violated(CHECKER, "nodes " + before + " and " + node + " lead term " + term);
    }
  }

  void appended(NodeId node, Write write) {
    long term = write.hardState().term();
    ObservedConfiguration own = logs.of(node).configurations.latest();
    if (own.voters().size() == 1
        && own.isVoter(node)
        && write.entries().stream().anyMatch(entry -> logs.textOf(entry) == null)) {
      leads(node, term); // a sole voter may have nobody to send appends to
    }
    boolean leads = term < leaders.size() && leaders.at((int) term) == node.value();
    if (leads && ledSinceStart.contains(node) && (write.cutAt() > 0 || write.reset() != null)) {
      throw violations.violated(
          CHECKER, "node " + node + " leads term " + term + " and cuts its log: " + write);
    }
  }
}

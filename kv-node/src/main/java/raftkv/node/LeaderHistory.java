package raftkv.node;

import java.util.ArrayDeque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.NodeContext;
import raftkv.raft.NodeId;
import raftkv.raft.Notice;

/** The last changes of the leader, with what this node noticed first. Owned by the loop. */
final class LeaderHistory {
  private static final int KEPT = 10;

  /** If the same leader still leads after this time, what was noticed has caused no election. */
  private static final long FALSE_ALARM_NANOS = 2_000_000_000L;

  private final NodeContext context;
  private final ArrayDeque<NodeStatus.LeaderChange> last = new ArrayDeque<>();
  private long changes;
  private @Nullable NodeId leader;
  private long term;

  /** What this node noticed first since the last change; empty if nothing. */
  private String cause = "";

  private long sinceNanos;

  LeaderHistory(NodeContext context) {
    this.context = context;
    this.sinceNanos = context.now();
  }

  /** Notes why a new leader may be needed. */
  void noticed(Notice notice) {
    long silenceNanos;
    if (notice instanceof Notice.ElectionTimeout timeout) {
      silenceNanos = timeout.silenceNanos();
    } else if (notice instanceof Notice.LeaderLinkLost lost) {
      silenceNanos = lost.silenceNanos();
    } else if (notice instanceof Notice.QuorumLost lost) {
      silenceNanos = lost.silenceNanos();
    } else if (notice instanceof Notice.SteppedDown
        || notice instanceof Notice.TransferStarted
        || notice instanceof Notice.VoteGranted
        || notice instanceof Notice.BecameCandidate) {
      silenceNanos = 0;
    } else {
      return;
    }
    if (cause.isEmpty()) {
      cause = String.valueOf(NoticeText.of(notice, leader));
      sinceNanos = context.now() - silenceNanos;
    }
  }

  /** Looks for a new leader. Called once a turn. */
  void check() {
    NodeId now = context.raft.leader();
    if (now == null) {
      return;
    }
    if (now.equals(leader) && context.raft.term() == term) {
      if (!cause.isEmpty() && context.now() - sinceNanos > FALSE_ALARM_NANOS) {
        cause = "";
      }
      return;
    }
    changes += now.equals(leader) ? 0 : 1;
    leader = now;
    term = context.raft.term();
    if (last.size() == KEPT) {
      last.removeLast();
    }
    last.addFirst(
        new NodeStatus.LeaderChange(
            now, term, cause, context.now(), Math.max(0, context.now() - sinceNanos)));
    cause = "";
    sinceNanos = context.now();
  }

  NodeStatus.LeaderStatus status() {
    return new NodeStatus.LeaderStatus(changes, List.copyOf(last));
  }
}

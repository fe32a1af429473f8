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
  private static final long NO_CAUSE = Long.MIN_VALUE;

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
    long silenceNanos =
        switch (notice) {
          case Notice.ElectionTimeout timeout -> timeout.silenceNanos();
          case Notice.LeaderLinkLost lost -> lost.silenceNanos();
          case Notice.QuorumLost lost -> lost.silenceNanos();
          case Notice.SteppedDown _, Notice.TransferStarted _ -> 0;
          case Notice.VoteGranted _, Notice.BecameCandidate _ -> 0;
          default -> NO_CAUSE;
        };
    if (silenceNanos != NO_CAUSE && cause.isEmpty()) {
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

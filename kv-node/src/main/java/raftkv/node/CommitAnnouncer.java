package raftkv.node;

import raftkv.node.turn.NodeContext;

/**
 * Decides when a leader sends a commit index or an offer that no append carries (ADRs 111, 131).
 * Watches and forwarded writes wait for it there, so it does that at once. The exception is a
 * stream of the leader's own writes: the next append follows in a moment, and a message for each
 * commit would only cost throughput. Owned by the loop.
 */
final class CommitAnnouncer {
  /** Commits that follow each other within this time are a stream. */
  private static final long STREAM_NANOS = 10_000_000L;

  /** How long a commit in a stream waits for an append. */
  private static final long DELAY_NANOS = 2_000_000L;

  /** For this long after a forwarded write, no commit waits. */
  private static final long FORWARD_NANOS = 1_000_000_000L;

  private static final long NONE = Long.MAX_VALUE;

  private final NodeContext context;
  private long seenCommitIndex;
  private long seenDurableIndex;
  private long streamEndsNanos = Long.MIN_VALUE;
  private long forwardsEndNanos = Long.MIN_VALUE;
  private long dueNanos = NONE;
  private boolean isTimerSet;

  CommitAnnouncer(NodeContext context) {
    this.context = context;
  }

  /** Called for each write that another node has forwarded. */
  void onForwarded() {
    forwardsEndNanos = context.now() + FORWARD_NANOS;
  }

  /** Called once a turn, before its Ready is taken. */
  void check() {
    long now = context.now();
    boolean hasCommitted = context.raft.commitIndex() > seenCommitIndex;
    if (hasCommitted || context.raft.durableIndex() > seenDurableIndex) {
      boolean mayWait = now < streamEndsNanos && now >= forwardsEndNanos;
      dueNanos = Math.min(dueNanos, mayWait ? now + DELAY_NANOS : now);
    }
    if (hasCommitted) {
      streamEndsNanos = now + STREAM_NANOS;
    }
    seenCommitIndex = context.raft.commitIndex();
    seenDurableIndex = context.raft.durableIndex();
    if (!context.raft.hasUnannouncedCommit()) {
      dueNanos = NONE;
    } else if (dueNanos == NONE || now >= dueNanos) {
      dueNanos = NONE;
      context.raft.announceCommit();
    } else if (!isTimerSet) {
      isTimerSet = true;
      context.deadlines.at(dueNanos, () -> isTimerSet = false);
    }
  }
}

package raftkv.node.turn;

/**
 * Holds back stale reads after a start, until this node has caught up (safety rule 2.6). Contact
 * does not prove that: heartbeats also reach a node that lacks an hour of the log. Its first
 * linearizable read does. Without a leader there is nothing to catch up with, and stale reads need
 * no quorum. Owned by the loop.
 */
public final class LagMonitor {
  /** How long stale reads wait after a start for a leader to connect. */
  private static final long FIRST_CONTACT_NANOS = 1_500_000_000L;

  /** On a slow link, one large append may take this much longer than an election timeout. */
  private static final long SLOW_APPEND_NANOS = 5_000_000_000L;

  private final NodeContext context;
  private boolean hasCaughtUp;

  /** The newest commit index that a leader has announced; -1 before the first. */
  private long leaderCommit = -1;

  /** From then on this node assumes that there is no leader to catch up with. */
  private long leaderlessNanos = Long.MIN_VALUE;

  LagMonitor(NodeContext context) {
    this.context = context;
  }

  /** Called once, before the first turn. */
  public void start() {
    leaderlessNanos = context.now() + FIRST_CONTACT_NANOS;
    context.deadlines.at(leaderlessNanos, context::wake);
  }

  /** Called for each append or heartbeat from this node's leader. */
  public void onLeaderCommit(long commitIndex) {
    leaderCommit = commitIndex;
    leaderlessNanos = context.now() + SLOW_APPEND_NANOS + context.raft.longestTimeoutNanos();
  }

  /** Called when a linearizable read has completed. */
  public void onCaughtUp() {
    hasCaughtUp = true;
  }

  /** Whether a leader has announced entries that are not applied here. */
  public boolean isBehind(long appliedIndex) {
    return appliedIndex < leaderCommit;
  }

  /** A node that cannot append to its log does not catch up, and serves what it has. */
  public boolean holdsStaleReads() {
    return !hasCaughtUp && !context.state.isShort() && context.now() < leaderlessNanos;
  }

  /** Whether stale reads wait for a leader that was heard, even if it is silent at the moment. */
  public boolean isCatchingUpAfterStart() {
    return leaderCommit >= 0 && holdsStaleReads();
  }
}

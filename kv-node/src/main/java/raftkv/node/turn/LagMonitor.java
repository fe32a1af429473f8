package raftkv.node.turn;

import org.jspecify.annotations.Nullable;

/**
 * Decides whether this node's state is too far behind its leader's to serve (safety rule 2.6).
 * Contact does not prove that it is up to date: heartbeats also reach a node that lacks an hour of
 * the log. So the lag is the time since the leader announced the newest commit index that is
 * applied here. Unlike a count of entries, it stays small on a follower that keeps up with any
 * load. Owned by the loop.
 *
 * <pre>
 *   state      ready   stale reads                      ends when
 *   STARTING   no      wait, unless no leader is heard  a commit index is applied within 2 s
 *   CURRENT    yes     served                           the lag exceeds 5 s and an election timeout
 *   BEHIND     no      served                           a commit index is applied within 2 s
 * </pre>
 */
public final class LagMonitor {
  private static final long NEAR_NANOS = 2_000_000_000L;

  /**
   * More than twice {@link #NEAR_NANOS}, so that a steady lag cannot flap: only one announcement is
   * timed at once, so the measured lag swings between the true one and its double.
   */
  private static final long FAR_NANOS = 5_000_000_000L;

  /** How long stale reads wait after a start for a leader to connect. */
  private static final long FIRST_CONTACT_NANOS = 1_500_000_000L;

  private enum State {
    STARTING,
    CURRENT,
    BEHIND
  }

  private record Announcement(long commitIndex, long atNanos) {}

  private final NodeContext context;
  private State state = State.STARTING;

  /** The announcement that is being timed. Newer ones must not replace it, or none is reached. */
  private @Nullable Announcement awaited;

  private @Nullable Announcement newest;
  private long currentAsOfNanos;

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
    newest = new Announcement(commitIndex, context.now());
    if (awaited == null) {
      awaited = newest;
    }
    // On a slow link, one large append may take longer than an election timeout.
    leaderlessNanos = context.now() + farNanos();
  }

  /** Called once a turn, after entries were applied. */
  public void check(long appliedIndex) {
    if (context.raft.isLeader()) {
      onLeaderCommit(context.raft.commitIndex());
    }
    if (newest != null && appliedIndex >= newest.commitIndex) {
      onApplied(newest);
      awaited = null;
    } else if (awaited != null && appliedIndex >= awaited.commitIndex) {
      onApplied(awaited);
      awaited = newest;
    }
    if (state == State.CURRENT && context.now() - currentAsOfNanos > farNanos()) {
      state = State.BEHIND;
    }
  }

  private void onApplied(Announcement announcement) {
    currentAsOfNanos = announcement.atNanos;
    if (context.now() - currentAsOfNanos <= NEAR_NANOS) {
      state = State.CURRENT;
    }
  }

  private long farNanos() {
    return FAR_NANOS + context.raft.longestTimeoutNanos();
  }

  /**
   * Whether this node has to catch up before it is ready. A node that cannot append to its log does
   * not catch up: it reports its shortage, and serves what it has.
   */
  public boolean isBehind() {
    return state != State.CURRENT && !context.isShort();
  }

  /** Whether stale reads have to wait. */
  public boolean holdsStaleReads() {
    return state == State.STARTING && isBehind() && context.now() < leaderlessNanos;
  }

  /** Whether stale reads wait for a leader that was heard, even if it is silent at the moment. */
  public boolean isCatchingUpAfterStart() {
    return newest != null && holdsStaleReads();
  }
}

package raftkv.raft;

import org.jspecify.annotations.Nullable;

/**
 * Estimates the time up to which a follower's applied state contains everything that was committed,
 * from the newest heartbeat whose leaderCommit is applied. That shows whether a node keeps up, even
 * while it may not read. It is no bound, because the heartbeat may have been delayed on its way.
 *
 * <p>The oldest heartbeat that is not applied yet is kept, so that a steady stream of newer ones
 * cannot starve it.
 *
 * <p>The commit index of a leader that has committed nothing in its own term proves nothing: the
 * leader does not know yet what its predecessors committed. The same holds for read indexes (safety
 * rule 2.1).
 */
final class Freshness {
  private static final long UNKNOWN = -1;

  private record Heartbeat(long leaderCommit, long vouchedNanos) {}

  private final RaftLog log;
  private final long term;
  private Heartbeat newest = new Heartbeat(0, UNKNOWN);
  private @Nullable Heartbeat waiting;

  /** Begins without knowledge, with the leader of that term. */
  Freshness(RaftLog log, long term) {
    this.log = log;
    this.term = term;
  }

  long asOfNanos() {
    return newest.vouchedNanos();
  }

  /** Records a commit index that was complete that long before it was read. */
  void onHeartbeat(long leaderCommit, long readNanos, long ageNanos) {
    Heartbeat heartbeat = new Heartbeat(leaderCommit, readNanos - ageNanos);
    if (leaderCommit <= log.appliedIndex()) {
      take(heartbeat);
    } else if (waiting == null) {
      waiting = heartbeat;
    }
  }

  void onApplied() {
    if (waiting != null && waiting.leaderCommit() <= log.appliedIndex()) {
      take(waiting);
      waiting = null;
    }
  }

  private void take(Heartbeat heartbeat) {
    long commit = heartbeat.leaderCommit();
    boolean inLog = commit >= log.base().index() && commit <= log.lastIndex();
    if (inLog && log.termAt(commit) == term && heartbeat.vouchedNanos() > asOfNanos()) {
      newest = heartbeat;
    }
  }
}

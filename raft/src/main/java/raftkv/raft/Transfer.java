package raftkv.raft;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Hands a leader's leadership over (thesis §3.10): once the target has the whole log, it gets
 * TimeoutNow. Nothing is proposed meanwhile. At the deadline, the leader gives up and goes on.
 */
final class Transfer {
  /** A transfer takes two commits' time: the target catches up, and its request for votes comes. */
  private static final int COMMITS = 3;

  private final RaftNode node;
  private final Followers followers;
  private @Nullable NodeId target;
  private long deadlineNanos;
  private boolean isSent;

  /** The entry whose commit is being timed, or 0, and when it was sent. */
  private long timedIndex;

  private long timedSinceNanos;

  /** How long the last timed entry took to commit: a round trip and an fsync. */
  private long commitNanos;

  Transfer(RaftNode node, Followers followers) {
    this.node = node;
    this.followers = followers;
  }

  boolean isRunning() {
    return target != null;
  }

  /** The members that may take over, best first. */
  List<NodeId> successors() {
    return followers.successors(
        peer -> followers.responds(peer) && followers.counts(peer) && peer.mayLead());
  }

  /** Begins a transfer to that member, or to the best one. */
  TransferResult begin(@Nullable NodeId wanted) {
    List<NodeId> able = successors();
    if (able.isEmpty() || (wanted != null && !able.contains(wanted))) {
      return new TransferResult.NoTarget();
    }
    NodeId chosen = wanted == null ? able.get(0) : wanted;
    target = chosen;
    deadlineNanos = node.now() + node.config().elections().timeoutMinNanos() + delayNanos(chosen);
    isSent = false;
    node.notice(new Notice.TransferStarted(chosen));
    return new TransferResult.Started(chosen);
  }

  /** What the round trips and fsyncs of this cluster add to a transfer. */
  long delayNanos(NodeId successor) {
    long roundTrip = Check.present(followers.of(successor), "it is a follower").roundTripNanos();
    return Math.min(COMMITS * Math.max(commitNanos, roundTrip), node.quorumTimeoutNanos());
  }

  /** Times one entry after the other, from its sending to its commit. */
  void timeCommit() {
    if (timedIndex > 0 && node.commitIndex() >= timedIndex) {
      commitNanos = node.now() - timedSinceNanos;
      timedIndex = 0;
    }
    if (timedIndex == 0 && node.log().lastIndex() > node.commitIndex()) {
      timedIndex = node.log().lastIndex();
      timedSinceNanos = node.now();
    }
  }

  long deadlineNanos() {
    return isRunning() ? deadlineNanos : Long.MAX_VALUE;
  }

  void expire() {
    NodeId to = target;
    if (to != null && node.now() >= deadlineNanos) {
      target = null;
      node.notice(new Notice.TransferFailed(to));
    }
  }

  void emit(ReadyBuilder ready) {
    NodeId to = target;
    if (to == null || isSent) {
      return;
    }
    Progress progress = followers.of(to);
    long lastIndex = node.log().lastIndex();
    if (progress != null && progress.matchIndex() >= lastIndex) {
      isSent = true;
      ready.send(to, new RaftMessage.TimeoutNow(lastIndex));
      node.notice(new Notice.TransferSent(to));
    }
  }
}

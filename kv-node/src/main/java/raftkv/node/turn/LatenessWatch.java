package raftkv.node.turn;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.raft.NodeId;
import raftkv.raft.NodeView;
import raftkv.raft.RaftConfig;

/**
 * Measures how late this node's loop wakes, with its own timer (ADR 43). The core then uses longer
 * election timeouts, here and on the other members. A leader whose loop is late for a longer time
 * hands leadership to a follower whose loop is not. Owned by the loop.
 *
 * <p>Delays in other nodes' answers are ignored, since they do not tell whether this machine is
 * busy. The timer is also late if turns are long or if the loop's thread is busy with the network.
 */
public final class LatenessWatch {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  private static final long INTERVAL_NANOS = 50_000_000L;

  /**
   * The first seconds are not measured: a new process is slow because it loads and compiles
   * classes.
   */
  private static final long WARM_UP_NANOS = 10_000_000_000L;

  /** A leader hands over after it was late in each of this many seconds. */
  private static final int LATE_SECONDS = 10;

  /** After a change of the leader, no late leader hands over for this time. */
  private static final long SETTLED_NANOS = 60_000_000_000L;

  private final NodeContext context;
  private final Patience patience;
  private final RaftConfig.Elections elections;
  private final RecentDelays delays;
  private final long warmNanos;
  private long dueNanos;
  private long saidNanos;
  private @Nullable NodeId lastLeader;
  private long settledNanos = Long.MIN_VALUE;

  public LatenessWatch(NodeContext context, Patience patience) {
    this.context = context;
    this.patience = patience;
    this.elections = context.config.raft().elections();
    this.delays = new RecentDelays(context.now());
    this.warmNanos = context.now() + WARM_UP_NANOS;
    this.saidNanos = elections.timeoutMaxNanos();
  }

  /** Starts the measurement, unless the configuration fixes the election timeouts. */
  public void start() {
    if (elections.learnedMaxNanos() > elections.timeoutMaxNanos()) {
      armTimer();
    }
  }

  private void armTimer() {
    dueNanos = context.now() + INTERVAL_NANOS;
    context.deadlines.at(dueNanos, this::onTimer);
  }

  private void onTimer() {
    if (context.now() >= warmNanos) {
      delays.add(context.now(), context.now() - dueNanos);
      context.raft.runsLate(delays.thirdLongest());
      say();
    }
    watchLeader();
    boolean leadsWarm = context.raft.isLeader() && patience.nanos() == 0;
    if (leadsWarm && delays.wereLate(LATE_SECONDS, elections.heartbeatNanos())) {
      maybeHandOver();
    }
    armTimer();
  }

  /** Logs a line when the timeouts have doubled or halved, or are as configured again. */
  private void say() {
    if (patience.nanos() > 0) {
      return;
    }
    long longest = context.raft.longestTimeoutNanos();
    boolean isAsConfigured = longest == elections.timeoutMaxNanos();
    boolean isNews = longest >= 2 * saidNanos || 2 * longest <= saidNanos || isAsConfigured;
    if (!isNews || longest == saidNanos) {
      return;
    }
    saidNanos = longest;
    if (isAsConfigured) {
      LOG.info(
          "machines are less busy: election timeouts are back to their configured values {}",
          place());
    } else {
      LOG.info(
          "machines are busy: election timeouts of up to {} instead of {}, this node's event loop"
              + " runs {} late {}",
          TextFormat.millis(longest),
          TextFormat.millis(elections.timeoutMaxNanos()),
          TextFormat.millis(delays.thirdLongest()),
          place());
    }
  }

  private void watchLeader() {
    NodeId leader = context.raft.leader();
    if (leader != null && !leader.equals(lastLeader)) {
      settledNanos = lastLeader == null ? settledNanos : context.now() + SETTLED_NANOS;
      lastLeader = leader;
    }
  }

  private void maybeHandOver() {
    NodeView view = context.raft.view();
    if (context.now() < settledNanos || view.handingOver()) {
      return;
    }
    for (NodeView.PeerView peer : view.peers()) {
      boolean isBetter =
          view.successors().contains(peer.node())
              && peer.matchIndex() >= view.commitIndex()
              && peer.latenessNanos() < elections.heartbeatNanos();
      if (isBetter) {
        LOG.info(
            "this node's loop has woken late for {} s, but that of {} has not: transferring"
                + " leadership {}",
            LATE_SECONDS,
            peer.node(),
            place());
        settledNanos = context.now() + SETTLED_NANOS;
        context.raft.transferLeadership(peer.node());
        return;
      }
    }
  }

  private String place() {
    return "node=" + context.self() + " term=" + context.raft.term();
  }
}

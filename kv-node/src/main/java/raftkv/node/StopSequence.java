package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.requests.RequestRouters;
import raftkv.node.turn.NodeContext;
import raftkv.raft.NodeId;
import raftkv.raft.TransferResult;

/**
 * Stops a node, for example after SIGTERM, so that open writes still get their answers. First hands
 * leadership to a peer that has the whole log, and tries the next peer after 100 ms. Then waits as
 * a follower until all proposed and forwarded writes are decided. Each phase takes at most 500 ms.
 * The times of the hand-over grow with the round trips and fsyncs, by up to 750 ms. Owned by the
 * loop.
 *
 * <p>A server also has to send its clients away, and then closes its links. Each of these steps
 * runs cold code on all nodes. They are kept apart from the hand-over and from each other, so that
 * clients see three short pauses instead of a long one.
 */
final class StopSequence {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long PHASE_NANOS = 500_000_000L;
  private static final long NEXT_TARGET_NANOS = 100_000_000L;

  /** With both phases, this stays below the time after which a stopping server halts. */
  private static final long MAX_TRANSFER_DELAY_NANOS = 750_000_000L;

  /** The time in which a new leader answers the writes that have waited for it. */
  private static final long SETTLE_NANOS = 100_000_000L;

  /** Clients are sent away after this time even if no other node has taken over. */
  private static final long MAX_DISMISS_DELAY_NANOS = 250_000_000L;

  /** The time for requests that clients have sent before they knew that this node stops. */
  private static final long LINGER_NANOS = 50_000_000L;

  private final NodeContext context;
  private final RequestRouters routers;
  private final List<Runnable> whenStopped = new ArrayList<>();
  private final List<NodeId> tried = new ArrayList<>();
  private long phaseEndsNanos;
  private long transferDelayNanos;
  private boolean draining;
  private @Nullable Runnable dismissClients;
  private long earliestEndNanos = Long.MIN_VALUE;

  StopSequence(NodeContext context, RequestRouters routers) {
    this.context = context;
    this.routers = routers;
  }

  /** Begins to stop, and says once when the clients should be sent to other nodes. */
  void begin(Runnable dismiss, Runnable stopped) {
    dismissClients = dismiss;
    begin(stopped);
    if (draining) {
      dismiss();
    } else {
      context.deadlines.at(context.now() + MAX_DISMISS_DELAY_NANOS, this::dismiss);
    }
  }

  private void dismiss() {
    Runnable task = dismissClients;
    if (task != null) {
      dismissClients = null;
      earliestEndNanos = context.now() + LINGER_NANOS;
      context.deadlines.at(earliestEndNanos, () -> {});
      task.run();
    }
  }

  /** Begins to stop. A second call only adds its callback. */
  void begin(Runnable stopped) {
    if (context.isEnded()) {
      stopped.run();
      return;
    }
    whenStopped.add(stopped);
    if (context.isStopping()) {
      return;
    }
    context.stop();
    context.updateAbilities();
    LOG.info("stopping node={} term={}", context.self(), context.raft.term());
    if (context.raft.isLeader() && context.members().voters().size() > 1) {
      phaseEndsNanos = context.now() + PHASE_NANOS;
      handOver();
    } else {
      drain();
    }
  }

  private void handOver() {
    NodeId target = nextTarget();
    if (target != null) {
      tried.add(target);
      allowFor(context.raft.transferDelayNanos(target));
      TransferResult result = context.raft.transferLeadership(target);
      LOG.debug("transfer to {}: {}", target, result);
    }
    context.deadlines.at(
        context.now() + NEXT_TARGET_NANOS + transferDelayNanos, this::onNextTarget);
  }

  /** A second candidate would split the votes with one that is merely slow. */
  private void allowFor(long delayNanos) {
    long longer = Math.max(0, Math.min(delayNanos, MAX_TRANSFER_DELAY_NANOS) - transferDelayNanos);
    transferDelayNanos += longer;
    phaseEndsNanos += longer;
  }

  private void onNextTarget() {
    if (!draining && context.raft.isLeader()) {
      handOver();
    }
  }

  /**
   * Returns the most suitable peer that was not tried yet. After the last one returns null once,
   * then begins again.
   */
  private @Nullable NodeId nextTarget() {
    for (NodeId successor : context.raft.view().successors()) {
      if (!tried.contains(successor)) {
        return successor;
      }
    }
    tried.clear();
    return null;
  }

  private void drain() {
    draining = true;
    phaseEndsNanos = context.now() + PHASE_NANOS;
    context.deadlines.at(phaseEndsNanos, () -> {});
  }

  /** Continues with the next phase if possible. Called once a turn. */
  void check() {
    if (!context.isStopping() || context.isEnded()) {
      return;
    }
    boolean over = context.now() >= phaseEndsNanos;
    if (!draining) {
      boolean handedOver = !context.raft.isLeader() && context.raft.leader() != null;
      if (handedOver) {
        LOG.info(
            "leader {} is stopping (SIGTERM) and handed over to {} node={} term={}",
            context.self(),
            context.raft.leader(),
            context.self(),
            context.raft.term());
      }
      if (handedOver && dismissClients != null) {
        context.deadlines.at(context.now() + SETTLE_NANOS, this::dismiss);
      }
      if (handedOver || over) {
        drain();
      }
    } else if (over || (routers.writes.isIdle() && haveClientsLeft())) {
      end();
    }
  }

  private boolean haveClientsLeft() {
    return dismissClients == null && context.now() >= earliestEndNanos;
  }

  private void end() {
    context.end();
    routers.endAll();
    whenStopped.forEach(Runnable::run);
  }
}

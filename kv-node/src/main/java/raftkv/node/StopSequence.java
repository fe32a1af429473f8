package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.requests.RequestRouters;
import raftkv.node.turn.NodeContext;
import raftkv.ports.ClientListener;
import raftkv.raft.NodeId;
import raftkv.raft.TransferResult;

/**
 * Stops a node, for example after SIGTERM, so that no call fails (ADR 125). Owned by the loop.
 *
 * <pre>
 *   step        the node                                ends when
 *   drain       is unready, and serves as before        its clients have left, or after 250 ms
 *   hand over   if it leads, tries one successor        another node leads, or after 500 ms
 *               every 100 ms
 *   finish      serves, votes and appends               its clients have left, and its writes are
 *                                                       decided or no leader can decide them
 * </pre>
 *
 * <p>The times of the handover grow with the round trips and fsyncs. After {@link
 * ClientListener#DRAIN_NANOS} the node ends in any step.
 */
final class StopSequence {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** Clients that leave first do not see the pause of the handover too. */
  private static final long HAND_OVER_AFTER_NANOS = 250_000_000L;

  private static final long HAND_OVER_NANOS = 500_000_000L;
  private static final long NEXT_TARGET_NANOS = 100_000_000L;

  private final NodeContext context;
  private final RequestRouters routers;
  private final List<Runnable> whenStopped = new ArrayList<>();
  private final List<NodeId> tried = new ArrayList<>();
  private long limitNanos;
  private boolean haveClientsLeft;
  private boolean isHandingOver;
  private long handOverEndsNanos;
  private long transferDelayNanos;

  StopSequence(NodeContext context, RequestRouters routers) {
    this.context = context;
    this.routers = routers;
  }

  /** Begins to stop. A second call only adds its callback. */
  void begin(Runnable stopped) {
    if (context.state.isEnded()) {
      stopped.run();
      return;
    }
    whenStopped.add(stopped);
    if (context.state.isDraining()) {
      return;
    }
    LOG.info("stopping node={} term={}", context.self(), context.raft.term());
    context.state.drain();
    limitNanos = context.now() + ClientListener.DRAIN_NANOS;
    context.deadlines.at(limitNanos, () -> {});
    if (context.raft.isLeader()) {
      context.deadlines.at(context.now() + HAND_OVER_AFTER_NANOS, this::resign);
    } else {
      resign();
    }
  }

  /** Called after {@link #begin}, when no client has a connection any more. */
  void onClientsLeft() {
    haveClientsLeft = true;
    resign();
  }

  private void resign() {
    if (context.state.isStopping() || context.state.isEnded()) {
      return;
    }
    context.state.stop();
    if (context.raft.isLeader() && context.members().voters().size() > 1) {
      isHandingOver = true;
      handOverEndsNanos = context.now() + HAND_OVER_NANOS;
      handOver();
    }
  }

  private void handOver() {
    NodeId target = context.raft.isLeader() ? nextTarget() : null;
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
    long longer = Math.max(0, delayNanos - transferDelayNanos);
    transferDelayNanos += longer;
    handOverEndsNanos += longer;
    context.deadlines.at(handOverEndsNanos, () -> {});
  }

  private void onNextTarget() {
    if (isHandingOver) {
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

  /** Continues with the next step if possible. Called once a turn. */
  void check() {
    if (!context.state.isDraining() || context.state.isEnded()) {
      return;
    }
    if (isHandingOver) {
      checkHandOver();
    }
    if (haveClientsLeft
        && !isHandingOver
        && (routers.writes.isIdle() || !context.hasLeaderContact())) {
      end();
    } else if (context.now() >= limitNanos) {
      LOG.warn("stopping with requests still in flight node={}", context.self());
      end();
    }
  }

  private void checkHandOver() {
    boolean isDone = !context.raft.isLeader() && context.raft.leader() != null;
    if (isDone) {
      LOG.info(
          "leader {} is stopping (SIGTERM) and handed over to {} node={} term={}",
          context.self(),
          context.raft.leader(),
          context.self(),
          context.raft.term());
    }
    isHandingOver = !isDone && context.now() < handOverEndsNanos;
  }

  private void end() {
    context.state.end();
    routers.endAll();
    whenStopped.forEach(Runnable::run);
  }
}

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
 * Owned by the loop.
 */
final class StopSequence {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long PHASE_NANOS = 500_000_000L;
  private static final long NEXT_TARGET_NANOS = 100_000_000L;

  private final NodeContext context;
  private final RequestRouters routers;
  private final List<Runnable> whenStopped = new ArrayList<>();
  private final List<NodeId> tried = new ArrayList<>();
  private long phaseEndsNanos;
  private boolean draining;

  StopSequence(NodeContext context, RequestRouters routers) {
    this.context = context;
    this.routers = routers;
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
      TransferResult result = context.raft.transferLeadership(target);
      LOG.debug("transfer to {}: {}", target, result);
    }
    context.deadlines.at(context.now() + NEXT_TARGET_NANOS, this::onNextTarget);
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
  void advance() {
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
      if (handedOver || over) {
        drain();
      }
    } else if (over || routers.writes.isIdle()) {
      end();
    }
  }

  private void end() {
    context.end();
    routers.endAll();
    whenStopped.forEach(Runnable::run);
  }
}

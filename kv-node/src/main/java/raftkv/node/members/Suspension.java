package raftkv.node.members;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.Condition;
import raftkv.node.contract.Condition.Kind;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeContext;
import raftkv.raft.Standing;

/**
 * Keeps a node from serving while its state does not follow the cluster's: before it has joined and
 * caught up, and after its removal (safety rules 13.17 and 13.18). Owned by the loop.
 *
 * <pre>
 *   joining --caught up, or a voter--> serving --no longer listed--> removed or suspended
 *      ^                                                                   |
 *      +---------------------------listed again---------------------------+
 * </pre>
 */
final class Suspension {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");

  /** A learner has caught up once its state is at most this old. */
  private static final long CAUGHT_UP_NANOS = 1_000_000_000L;

  private static final Condition CATCHING_UP =
      new Condition(Kind.JOINING, "catching up with the leader");

  private final NodeContext context;
  private final Inbox inbox;
  private final Joiner joiner;
  private final List<Consumer<@Nullable Refusal>> listeners = new CopyOnWriteArrayList<>();

  /** What the listeners were last given. Written by the loop, read by threads that subscribe. */
  private volatile @Nullable Refusal announced;

  private boolean catchesUp;
  private long loggedRemoval;

  Suspension(NodeContext context, Inbox inbox, Joiner joiner) {
    this.context = context;
    this.inbox = inbox;
    this.joiner = joiner;
  }

  /** Can be called from any thread. */
  void subscribe(Consumer<@Nullable Refusal> listener) {
    listeners.add(listener);
    if (announced != null) {
      inbox.onLoop(() -> listener.accept(announced));
    }
  }

  void start() {
    Standing standing = context.raft.standing();
    boolean hasLog = context.raft.configuration().latest() != null;
    catchesUp =
        standing == Standing.LEARNER
            || (standing == Standing.JOINING && hasLog)
            || (standing == Standing.REPLICA && context.state.awaitsReadIndex());
    check();
  }

  /** Called once a turn. */
  void check() {
    Condition condition = condition(context.raft.standing());
    Refusal refusal = condition == null ? null : condition.refusal();
    if (!Objects.equals(refusal, announced)) {
      context.state.setAbsence(condition);
      announced = refusal;
      listeners.forEach(listener -> listener.accept(refusal));
    }
  }

  private @Nullable Condition condition(Standing standing) {
    if (mayReplayOldRemoval(standing)) {
      return CATCHING_UP;
    } else if (standing.isExcluded()) {
      catchesUp = true;
      return excluded(standing, context.raft.removedAt());
    } else if (joiner.awaitsCluster()) {
      catchesUp = true;
      return context.hasLeaderContact()
          ? CATCHING_UP
          : new Condition(Kind.JOINING, joiner.obstacle());
    } else if (joiner.formationObstacle() != null) {
      return joiner.formationObstacle();
    }
    if (catchesUp && (standing == Standing.VOTER || hasCaughtUp(standing))) {
      catchesUp = false;
      // A new voter has the log, but may not have applied it yet.
      context.state.replayTo(context.raft.commitIndex());
    }
    return catchesUp ? CATCHING_UP : null;
  }

  /**
   * A joiner that reuses an id passes that id's removal on its way through the log. If the removal
   * is its own, the leader soon stops contacting it.
   */
  private boolean mayReplayOldRemoval(Standing standing) {
    boolean isJoiner = catchesUp && loggedRemoval == 0;
    return standing == Standing.SUSPENDED && isJoiner && context.hasLeaderContact();
  }

  private boolean hasCaughtUp(Standing standing) {
    if (standing == Standing.JOINING || context.state.loadsState()) {
      return false;
    }
    long freshAsOf = context.raft.view().freshAsOfNanos();
    return freshAsOf >= 0 && context.now() - freshAsOf <= CAUGHT_UP_NANOS;
  }

  private Condition excluded(Standing standing, long index) {
    String fact = "node " + context.self() + " was removed from the cluster at index " + index;
    if (index != loggedRemoval) {
      loggedRemoval = index;
      LOG.warn(
          "{} and does not serve: stop it, or add it again with kv-cli member add node={}",
          fact,
          context.self());
    }
    Kind kind = standing == Standing.REMOVED ? Kind.REMOVED : Kind.SUSPENDED;
    return new Condition(kind, fact + "; use another endpoint");
  }
}

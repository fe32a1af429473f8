package raftkv.node.turn;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;

import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;
import raftkv.raft.RaftConfig;

/**
 * The settings of a node's runtime. Times are in nanoseconds.
 *
 * @param raft the settings of the Raft core
 * @param maxPeerMessages the number of messages from one peer that may wait for the loop; further
 *     ones are dropped
 * @param maxPeerBytes the size of these messages
 * @param maxQueuedRequests the number of requests that may wait for the loop; further ones are
 *     refused as OVERLOADED, as with all limits of requests
 * @param maxQueuedBytes the size of these requests; also the size of writes that wait because there
 *     is no leader or the leader accepts no more
 * @param maxOpenRequests the number of requests that the loop has taken and not answered
 * @param maxTurnRequests the number of requests that one turn takes
 * @param maxTurnBytes the size of the requests that one turn takes
 * @param maxAnswerBytes the total size of large answers to writes that a leader has proposed and
 *     that are not decided
 * @param rerouteNanos the time after which a write that found no leader is routed again
 * @param diskHangNanos for how long a disk must finish none of its writes to count as hanging
 * @param digestNanos the interval at which a replica sends its state hash, in addition to fixed
 *     indexes
 * @param upgradeDelayNanos for how long all members' programs know a new level of the state before
 *     the leader raises it; until then they can be replaced by the older one
 * @param snapshots when snapshots are taken
 * @param log how much of the log is kept
 * @param join how the node asks to become a member while its log is empty
 * @param startsCold whether the node's code is slow after a start, as in a new JVM ({@link
 *     Patience})
 */
public record NodeConfig(
    RaftConfig raft,
    int maxPeerMessages,
    int maxPeerBytes,
    int maxQueuedRequests,
    int maxQueuedBytes,
    int maxOpenRequests,
    int maxTurnRequests,
    int maxTurnBytes,
    long maxAnswerBytes,
    long rerouteNanos,
    long diskHangNanos,
    long digestNanos,
    long upgradeDelayNanos,
    SnapshotPolicy snapshots,
    LogPolicy log,
    JoinSettings join,
    boolean startsCold) {

  public NodeConfig {
    Check.that(maxPeerMessages > 0 && maxPeerBytes > 0, "limits of peers' messages are positive");
    Check.that(
        maxQueuedRequests > 0 && maxQueuedBytes > 0, "limits of queued requests are positive");
    Check.that(maxTurnRequests > 0 && maxTurnBytes > 0, "limits of a turn are positive");
    Check.that(rerouteNanos > 0 && digestNanos > 0, "intervals are positive");
    Check.that(upgradeDelayNanos >= 0, "the delay of an upgrade is not negative");
  }

  /** The same settings, with queues and checkpoints that fit into that heap. */
  public NodeConfig withinHeap(long heapBytes) {
    return new NodeConfig(
        raft,
        maxPeerMessages,
        maxPeerBytes,
        maxQueuedRequests,
        Math.min(maxQueuedBytes, MemoryPlan.requestQueue(heapBytes)),
        Math.min(maxOpenRequests, MemoryPlan.waitingRequests(heapBytes)),
        maxTurnRequests,
        maxTurnBytes,
        Math.min(maxAnswerBytes, MemoryPlan.writeResults(heapBytes)),
        rerouteNanos,
        diskHangNanos,
        digestNanos,
        upgradeDelayNanos,
        snapshots.withinHeap(heapBytes),
        log,
        join,
        startsCold);
  }

  /** The same settings with another snapshot policy. */
  public NodeConfig withSnapshots(SnapshotPolicy policy) {
    return with(upgradeDelayNanos, policy, log, join, startsCold);
  }

  /** The same settings with another delay before the level of the state rises. */
  public NodeConfig withUpgradeDelay(long nanos) {
    return with(nanos, snapshots, log, join, startsCold);
  }

  /** The same settings with another log policy. */
  public NodeConfig withLog(LogPolicy policy) {
    return with(upgradeDelayNanos, snapshots, policy, join, startsCold);
  }

  /** The same settings for a node that joins. */
  public NodeConfig withJoin(JoinSettings settings) {
    return with(upgradeDelayNanos, snapshots, log, settings, startsCold);
  }

  /** The same settings for a node whose code is slow after a start, or is not. */
  public NodeConfig withColdStart(boolean cold) {
    return with(upgradeDelayNanos, snapshots, log, join, cold);
  }

  private NodeConfig with(
      long otherUpgradeDelayNanos,
      SnapshotPolicy policy,
      LogPolicy otherLog,
      JoinSettings otherJoin,
      boolean cold) {
    return new NodeConfig(
        raft,
        maxPeerMessages,
        maxPeerBytes,
        maxQueuedRequests,
        maxQueuedBytes,
        maxOpenRequests,
        maxTurnRequests,
        maxTurnBytes,
        maxAnswerBytes,
        rerouteNanos,
        diskHangNanos,
        digestNanos,
        otherUpgradeDelayNanos,
        policy,
        otherLog,
        otherJoin,
        cold);
  }

  /** The documented defaults. */
  public static NodeConfig of(RaftConfig raft) {
    return new NodeConfig(
        raft,
        /* maxPeerMessages= */ 4_096,
        /* maxPeerBytes= */ 8 << 20,
        /* maxQueuedRequests= */ 8_192,
        /* maxQueuedBytes= */ 32 << 20,
        /* maxOpenRequests= */ 16_384,
        /* maxTurnRequests= */ 1_024,
        /* maxTurnBytes= */ 1 << 20,
        /* maxAnswerBytes= */ 16L << 20,
        /* rerouteNanos= */ MILLISECONDS.toNanos(20),
        /* diskHangNanos= */ SECONDS.toNanos(1),
        /* digestNanos= */ SECONDS.toNanos(1),
        /* upgradeDelayNanos= */ MINUTES.toNanos(10),
        SnapshotPolicy.DEFAULT,
        LogPolicy.DEFAULT,
        JoinSettings.NONE,
        /* startsCold= */ false);
  }
}

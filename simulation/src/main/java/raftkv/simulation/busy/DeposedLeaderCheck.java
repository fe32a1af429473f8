package raftkv.simulation.busy;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.simulation.time.Timeline;

/**
 * Changes of leader that need a second fault at one exact moment to be dangerous. Each method
 * returns its failure or null, unless one of the cluster's checkers throws a violation first.
 */
public final class DeposedLeaderCheck {
  private static final long SLOW_FSYNC_NANOS = 4 * Timeline.SECOND;
  private static final long STALENESS_NANOS = 100 * Timeline.MILLI;
  private static final long READ_GAP_NANOS = 10 * Timeline.MILLI;
  private static final int READS = 300;

  private DeposedLeaderCheck() {}

  /**
   * The old leader's entries are cut while one fsync covers both them and the new term. Its
   * completion must not count for the entries that replace them (safety rule 1.6).
   */
  public static @Nullable String cutDuringFsync(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    int old = cluster.leader();
    cluster.silence(old);
    cluster.node(old).disk().faults().slowDown(SLOW_FSYNC_NANOS, BusyCluster.LIMIT_NANOS);
    cluster.putMany(old, 1, 1);
    cluster.runFor(10 * Timeline.MILLI);
    cluster.node(old).disk().faults().duringForce(0, cluster::endSilence);
    cluster.putMany(old, 5, 1);
    cluster.runUntil(() -> cluster.leader() != old);
    // The old leader learns the new term from the third node, but gets no entries yet.
    cluster.endSilence();
    cluster.network().cut(cluster.leader(), old);
    cluster.runFor(3 * SLOW_FSYNC_NANOS);
    return null;
  }

  /**
   * The old leader returns with damage in entries that no other node has. It cannot restore them,
   * and must not count as the same incarnation without them (safety rule 5.1).
   */
  public static @Nullable String returnsDamaged(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    int old = cluster.leader();
    cluster.silence(old);
    for (int batch = 0; batch < 5; batch++) {
      cluster.putMany(old, 4, 2_000);
      cluster.runFor(10 * Timeline.MILLI);
    }
    cluster.runFor(Timeline.SECOND);
    cluster.kill(old);
    cluster.damageLog(old);
    cluster.endSilence();
    cluster.node(old).start();
    cluster.runFor(5 * Timeline.SECOND);
    return null;
  }

  /**
   * The leader acknowledges a write and is cut off before its followers learn of the commit. Until
   * the next leader has committed an entry, its state is not fresh (safety rule 2.4).
   */
  public static @Nullable String hidesLastCommit(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    int old = cluster.leader();
    AtomicLong written = new AtomicLong();
    long index = cluster.status(old).raft().lastIndex() + 1;
    cluster.put(old, 1, written::set);
    int[] followers = {1 + old % 3, 1 + (old + 1) % 3};
    for (int follower : followers) {
      cluster.node(follower).disk().faults().slowDown(STALENESS_NANOS, BusyCluster.LIMIT_NANOS);
    }
    cluster.runFor(10 * Timeline.MILLI);
    cluster.network().silence(old, false);
    cluster.runUntil(() -> written.get() == index);
    cluster.runFor(2 * STALENESS_NANOS);
    AtomicBoolean missed = new AtomicBoolean();
    for (int i = 0; i < READS; i++) {
      Requests requests = cluster.awaitRequests(followers[i % 2]);
      ReadRequest.Stale bounded = new ReadRequest.Stale(0, STALENESS_NANOS);
      requests.read(
          new ReadRequest(bounded, requests.nowNanos() + READ_GAP_NANOS),
          outcome -> missed.compareAndSet(false, outcome.isDone() && outcome.get() < index));
      cluster.runFor(READ_GAP_NANOS / 2);
    }
    return missed.get() && written.get() == index
        ? "staleness: a read with a bound has missed an older write"
        : null;
  }
}

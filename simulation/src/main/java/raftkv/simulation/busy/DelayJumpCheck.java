package raftkv.simulation.busy;

import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.simulation.time.Timeline;

/**
 * The delay from the leader to a follower jumps, while the leader takes writes and every node takes
 * reads with a bound. No read may miss a write that was acknowledged longer than its bound before
 * it (safety rule 2.4), and the nodes that are not delayed must serve all of theirs.
 */
public final class DelayJumpCheck {
  private static final long STEP_NANOS = 25 * Timeline.MILLI;
  private static final long READ_NANOS = Timeline.SECOND;
  private static final int STEPS = 100;

  private final BusyCluster cluster;
  private final int leader;
  private final int delayed;

  /** The index of the newest acknowledged write, by the time of its response. */
  private final TreeMap<Long, Long> acknowledged = new TreeMap<>();

  private @Nullable String failure;

  private DelayJumpCheck(long seed) {
    cluster = BusyCluster.atNewestLevel(seed);
    leader = cluster.leader();
    delayed = 1 + leader % 3;
    acknowledged.put(Long.MIN_VALUE, 0L);
  }

  /** Returns the first failure, or null. */
  public static @Nullable String run(long seed) {
    return new DelayJumpCheck(seed).run();
  }

  private @Nullable String run() {
    cluster.network().delay(leader, delayed, cluster.between(500, 1_500) * Timeline.MILLI);
    for (int step = 0; step < STEPS; step++) {
      cluster.put(leader, 1, index -> acknowledged.put(cluster.nowNanos(), index));
      for (int node = 1; node <= 3; node++) {
        read(node, cluster.between(1, 400) * Timeline.MILLI);
      }
      cluster.runFor(STEP_NANOS);
    }
    cluster.runFor(READ_NANOS);
    return failure;
  }

  private void read(int node, long boundNanos) {
    Requests requests = cluster.awaitRequests(node);
    long required = acknowledged.floorEntry(cluster.nowNanos() - boundNanos).getValue();
    requests.read(
        new ReadRequest(new ReadRequest.Stale(0, boundNanos), requests.nowNanos() + READ_NANOS),
        outcome -> failure = failure != null ? failure : failureOf(node, outcome, required));
  }

  private @Nullable String failureOf(int node, Outcome<Long> outcome, long required) {
    if (!outcome.isDone()) {
      return node == delayed ? null : "liveness: a healthy node refuses a read with a bound";
    }
    return outcome.get() < required
        ? "staleness: a read with a bound has missed an older write"
        : null;
  }
}

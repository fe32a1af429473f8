package raftkv.simulation.busy;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.raft.Bytes;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;

/**
 * Both followers pause apply for a slow checkpoint, and the leader is stopped or killed. Its
 * successor must renew a lease within the TTL, long before the checkpoint would end (safety rule
 * 12.7).
 */
public final class PausedSuccessorCheck {
  private static final long LEASE = 1;
  private static final long TTL_MILLIS = 10_000;
  private static final long CHECKPOINT_NANOS = 60 * Timeline.SECOND;

  /** One overwrite exceeds it. */
  private static final long PINNED_BYTES = 128;

  private static final int VALUE_BYTES = 400;

  private final BusyCluster cluster;
  private final int leader;
  private final List<Integer> followers;
  private int renewed;

  private PausedSuccessorCheck(long seed) {
    cluster = BusyCluster.atNewestLevel(seed, Pressure.NONE.withPinnedBytes(PINNED_BYTES));
    leader = cluster.leader();
    followers = List.of(1 + leader % 3, 1 + (leader + 1) % 3);
  }

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    PausedSuccessorCheck check = new PausedSuccessorCheck(seed);
    check.grant();
    if (!check.pauseFollowers()) {
      return "heap: a follower does not pause for its checkpoint";
    }
    check.endLeader();
    return check.renewThroughFollowers()
        ? null
        : "liveness: a node that was elected during its checkpoint renews no lease";
  }

  private void grant() {
    Requests requests = cluster.awaitRequests(leader);
    Bytes grant = CommandCodec.encode(new GrantLease(null, LEASE, TTL_MILLIS));
    long deadline = requests.nowNanos() + BusyCluster.LIMIT_NANOS;
    requests.write(new WriteRequest(grant, false, WriteRequest.Routing.ANY, deadline), any -> {});
  }

  private boolean pauseFollowers() {
    overwrite();
    for (int follower : followers) {
      cluster.node(follower).disk().faults().delayCheckpoints(CHECKPOINT_NANOS);
      cluster.askForSnapshot(follower);
    }
    cluster.runFor(Timeline.SECOND / 2);
    overwrite();
    return followers.stream().allMatch(node -> appliedIndex(node) < appliedIndex(leader));
  }

  private long appliedIndex(int node) {
    return cluster.node(node).machine().appliedIndex();
  }

  private void overwrite() {
    cluster.putMany(leader, (int) cluster.between(5, 50), VALUE_BYTES);
    cluster.runFor(cluster.between(200, 1_500) * Timeline.MILLI);
  }

  private void endLeader() {
    if (cluster.between(0, 1) == 0) {
      boolean[] hasStopped = {false};
      cluster.node(leader).stop(() -> hasStopped[0] = true);
      cluster.runUntil(() -> hasStopped[0]);
    }
    cluster.kill(leader);
  }

  private boolean renewThroughFollowers() {
    for (int follower : followers) {
      Requests requests = cluster.awaitRequests(follower);
      requests.lease(
          new LeaseRequest(LEASE, true, requests.nowNanos() + TTL_MILLIS * Timeline.MILLI),
          outcome -> renewed += outcome.isDone() ? 1 : 0);
    }
    cluster.runUntil(() -> renewed == followers.size());
    return renewed == followers.size();
  }
}

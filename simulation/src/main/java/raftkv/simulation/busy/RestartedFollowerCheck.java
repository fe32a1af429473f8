package raftkv.simulation.busy;

import org.jspecify.annotations.Nullable;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.FormatLevel;
import raftkv.raft.Bytes;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.net.Program;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;

/**
 * Restarts a follower while the leader works on its keep-alive. The late response must not renew
 * another lease (safety rule 10.2). Random faults produce this too rarely.
 */
public final class RestartedFollowerCheck {
  private static final long GRANTED = 7;
  private static final long NEVER_GRANTED = 8;
  private static final long TIMEOUT_NANOS = 3 * Timeline.SECOND;

  private final BusyCluster cluster;
  private @Nullable String failure;

  private RestartedFollowerCheck(long seed) {
    cluster = new BusyCluster(seed, true);
  }

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    try {
      RestartedFollowerCheck check = new RestartedFollowerCheck(seed);
      check.grant();
      check.restartDuringKeepAlive();
      return check.failure;
    } catch (Violation violation) {
      return violation.checker() + ": " + violation.getMessage();
    }
  }

  private void grant() {
    for (int node = 1; node <= 3; node++) {
      restart(node);
    }
    cluster.runUntil(() -> cluster.level(1) == FormatLevel.NEWEST.number());
    Requests requests = cluster.awaitRequests(1);
    Bytes grant = CommandCodec.encode(new GrantLease(null, GRANTED, 60_000));
    long deadline = requests.nowNanos() + TIMEOUT_NANOS;
    requests.write(new WriteRequest(grant, false, WriteRequest.Routing.ANY, deadline), done -> {});
    cluster.runFor(Timeline.SECOND);
  }

  /** With the third node down, the leader cannot respond before the follower is back. */
  private void restartDuringKeepAlive() {
    int follower = 1 + cluster.leader() % 3;
    cluster.kill(1 + follower % 3);
    renew(follower, GRANTED);
    cluster.runFor(cluster.between(50, 500) * Timeline.MICRO);
    restart(follower);
    renew(follower, NEVER_GRANTED);
    cluster.runFor(TIMEOUT_NANOS);
  }

  private void renew(int node, long lease) {
    Requests requests = cluster.awaitRequests(node);
    requests.lease(
        new LeaseRequest(lease, true, requests.nowNanos() + TIMEOUT_NANOS),
        outcome -> {
          if (lease == NEVER_GRANTED && outcome.isDone()) {
            failure = "leases: a lease that was never granted is renewed";
          }
        });
  }

  private void restart(int node) {
    cluster.kill(node);
    cluster.start(node, Program.CURRENT);
  }
}

package raftkv.simulation.busy;

import java.util.Objects;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.PeerMessage;
import raftkv.raft.Bytes;
import raftkv.service.LeaseRenewals;
import raftkv.service.Responder;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.GrantLease;

/**
 * Many holders renew their leases through a follower, and repeat each renewal as etcd's Go client
 * does. The leader's responses stall, as behind an overloaded loop, while Raft goes on. The stall
 * must not multiply the messages to the leader, and each lease must last as long as the response to
 * its last repeat has promised (safety rule 10.3).
 */
public final class StalledRenewalsCheck {
  private static final int LEASES = 200;
  private static final long TTL_MILLIS = 10_000;
  private static final int REPEATS = 6;
  private static final long REPEAT_NANOS = 550 * Timeline.MILLI;

  /** Ends just after the last repeat, and long after the follower's last message. */
  private static final long STALL_NANOS = REPEATS * REPEAT_NANOS + 100 * Timeline.MILLI;

  /** Six while the follower backs off, one for the repeats, and one to spare. */
  private static final int MAX_MESSAGES_PER_LEASE = 8;

  private final BusyCluster cluster;
  private int messages;
  private int renewed;
  private boolean isStalled = true;

  private StalledRenewalsCheck(long seed) {
    cluster = BusyCluster.atNewestLevel(seed);
  }

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    StalledRenewalsCheck check = new StalledRenewalsCheck(seed);
    check.grant();
    check.renewDuringStall();
    return check.awaitPromisedTime();
  }

  private void grant() {
    Requests requests = cluster.awaitRequests(cluster.leader());
    for (long lease = 1; lease <= LEASES; lease++) {
      Bytes grant = CommandCodec.encode(new GrantLease(null, lease, TTL_MILLIS));
      long deadline = requests.nowNanos() + BusyCluster.LIMIT_NANOS;
      requests.write(new WriteRequest(grant, false, WriteRequest.Routing.ANY, deadline), any -> {});
    }
    cluster.runUntil(() -> leases() == LEASES);
  }

  private void renewDuringStall() {
    int follower = 1 + cluster.leader() % 3;
    Requests requests = cluster.awaitRequests(follower);
    LeaseRenewals stream =
        new LeaseRenewals(
            Objects.requireNonNull(cluster.node(follower).layer()).service(), requests);
    cluster.network().holdBack(this::delayOf);
    renewAll(stream);
    for (int repeat = 0; repeat < REPEATS; repeat++) {
      cluster.runFor(REPEAT_NANOS);
      renewAll(stream);
    }
    isStalled = false;
  }

  private long delayOf(PeerMessage message) {
    if (message instanceof PeerMessage.LeaseAsked) {
      messages++;
    }
    return isStalled && message instanceof PeerMessage.LeaseAnswer ? STALL_NANOS : 0;
  }

  private void renewAll(LeaseRenewals stream) {
    for (long lease = 1; lease <= LEASES; lease++) {
      stream.renew(lease, new Holder());
    }
  }

  private @Nullable String awaitPromisedTime() {
    cluster.runFor(TTL_MILLIS * Timeline.MILLI);
    if (messages > LEASES * MAX_MESSAGES_PER_LEASE) {
      return "liveness: a stall caused " + messages + " messages about " + LEASES + " leases";
    }
    if (renewed != LEASES * (1 + REPEATS)) {
      return "liveness: only " + renewed + " renewals succeeded after a stall";
    }
    return leases() == LEASES ? null : "leases: a lease ended within a TTL of its last keep-alive";
  }

  private int leases() {
    return cluster.node(cluster.leader()).machine().leaseBook().page(1, LEASES).size();
  }

  private final class Holder implements Responder<LeaseTime> {
    @Override
    public void succeed(LeaseTime time) {
      renewed++;
    }

    @Override
    public void refuse(Refusal refusal) {}

    @Override
    public void fail(RuntimeException failure) {
      throw failure;
    }
  }
}

package raftkv.node.leases;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.contract.LeaseRequest.LeaseTime;
import raftkv.node.contract.ReadRequest;
import raftkv.node.requests.ReadRouter;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.NodeState;
import raftkv.node.turn.PendingRequests;
import raftkv.node.turn.TextFormat;
import raftkv.ports.LeaseBook;
import raftkv.ports.LeaseBook.Lease;
import raftkv.ports.PeerMessage;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;

/**
 * Serves keep-alives and requests for the remaining time of a lease. A keep-alive is a linearizable
 * read: its response proves that no expiry of the lease was committed before (safety rule 10.2).
 * Owned by the loop.
 *
 * <pre>
 *   route --not the leader--> forwarded ---------------------------> answered
 *     |---needs a log entry--> blocked --applied--> route again         ^
 *     +----------------------> read ----confirmed-----------------------+
 * </pre>
 */
public final class LeaseRouter {
  private static final Logger LOG = LogManager.getLogger("raftkv.node");
  private static final long WARNING_PAUSE_NANOS = 60_000_000_000L;

  /** How long the leader works on a peer's request. The peer repeats it until its own deadline. */
  private static final long PEER_TIMEOUT_NANOS = 1_000_000_000L;

  private record PeerRequest(NodeId from, long number) {}

  private final NodeContext context;
  private final LeaseBook book;
  private final ReadRouter reads;
  private final Transport transport;
  private final LeaseForwarder forwarder;
  private final PendingRequests<LeaseTime, LeaseCall> requests;

  /** Renewals that wait for a log entry. */
  private final Set<LeaseCall> blocked = new LinkedHashSet<>();

  /** The requests of peers in progress, so that their repeats cause no more work. */
  private final Set<PeerRequest> fromPeers = new LinkedHashSet<>();

  private @Nullable LeaseClock clock;
  private boolean mayUnblock;
  private long nextWarningNanos = Long.MIN_VALUE;

  LeaseRouter(NodeContext context, NodePorts ports, ReadRouter reads, LongSupplier random) {
    this.context = context;
    this.book = ports.machine().leaseBook();
    this.reads = reads;
    this.transport = ports.transport();
    this.forwarder = new LeaseForwarder(context, ports, random);
    var limit =
        new PendingRequests.Limit("lease requests in flight", context.config.maxOpenRequests());
    this.requests = new PendingRequests<>(context, limit, this::onDeadline);
  }

  public void begin(LeaseRequest request, Consumer<Outcome<LeaseTime>> answer) {
    LeaseCall call = new LeaseCall(request, answer);
    if (requests.admit(call, request.deadlineNanos())) {
      route(call);
    }
  }

  private void route(LeaseCall call) {
    stopWaiting(call);
    Refusal closed = context.state.refusal();
    Refusal stuck = call.request.renew() ? context.state.refusal(NodeState.Use.RENEW) : null;
    if (closed != null) {
      refuse(call, closed);
    } else if (context.now() >= call.request.deadlineNanos()) {
      refuse(call, context.lateRefusal());
    } else if (clock != null && clock.isRunning()) {
      serve(call, clock);
    } else if (stuck != null) {
      // A lock's waiter would keep its place, and never learn that it is first (ADR 118).
      refuse(call, stuck);
    } else {
      forwarder.add(call);
      call.isWaiting = true;
    }
  }

  /**
   * The TTL restarts when the request arrives, so that the lease does not expire meanwhile, and
   * again when the response leaves.
   */
  private void serve(LeaseCall call, LeaseClock running) {
    Lease lease = book.find(call.request.lease());
    if (lease != null && call.request.renew() && !running.renew(lease)) {
      blocked.add(call);
      call.isWaiting = true;
      return;
    }
    long askedNanos = context.clock();
    reads.begin(
        new ReadRequest(new ReadRequest.Linearizable(), call.request.deadlineNanos()),
        outcome -> {
          Refusal refusal = outcome.refusal();
          if (refusal != null) {
            refuse(call, refusal);
          } else {
            onConfirmed(call, running, askedNanos);
          }
        });
  }

  private void onConfirmed(LeaseCall call, LeaseClock running, long askedNanos) {
    Lease lease = book.find(call.request.lease());
    long delayNanos = context.clock() - askedNanos;
    if (lease == null) {
      refuse(call, Refusal.leaseNotFound(call.request.lease()));
    } else if (!running.isRunning()) {
      route(call);
    } else if (delayNanos > LeaseClock.MAX_DELAY_NANOS) {
      warnOfDelay(delayNanos);
      route(call);
    } else if (!call.request.renew()) {
      requests.finish(
          call, Outcome.of(new LeaseTime(lease.ttlMillis(), running.leftMillis(lease))));
    } else if (running.renew(lease)) {
      requests.finish(call, Outcome.of(new LeaseTime(lease.ttlMillis(), lease.ttlMillis())));
    } else {
      route(call);
    }
  }

  private void warnOfDelay(long delayNanos) {
    if (context.now() >= nextWarningNanos) {
      nextWarningNanos = context.now() + WARNING_PAUSE_NANOS;
      LOG.warn(
          "a lease request is repeated: a majority confirmed it after {}, but the limit is {}"
              + " node={} term={}",
          TextFormat.millis(delayNanos),
          TextFormat.millis(LeaseClock.MAX_DELAY_NANOS),
          context.self(),
          context.raft.term());
    }
  }

  /** Serves a peer's request. The peer repeats it by itself, so a refusal needs no response. */
  public void onAsked(NodeId from, PeerMessage.LeaseAsked asked) {
    PeerRequest id = new PeerRequest(from, asked.question());
    if (clock == null || !clock.isRunning() || !fromPeers.add(id)) {
      return;
    }
    begin(
        new LeaseRequest(asked.lease(), asked.renew(), context.now() + PEER_TIMEOUT_NANOS),
        outcome -> {
          fromPeers.remove(id);
          if (outcome.refusal() == null) {
            LeaseTime time = outcome.get();
            transport.send(
                from,
                new PeerMessage.LeaseAnswer(
                    id.number(), true, time.ttlMillis(), time.leftMillis()));
          } else if (outcome.isRefusedFor(Refusal.Reason.LEASE_NOT_FOUND)) {
            transport.send(from, new PeerMessage.LeaseAnswer(id.number(), false, 0, 0));
          }
        });
  }

  /** Completes a forwarded request with the leader's response. */
  public void onAnswer(NodeId from, PeerMessage.LeaseAnswer reply) {
    LeaseCall call = forwarder.onResponse(from, reply.question());
    if (call == null) {
      return;
    }
    stopWaiting(call);
    if (reply.exists()) {
      requests.finish(call, Outcome.of(new LeaseTime(reply.ttlMillis(), reply.leftMillis())));
    } else {
      refuse(call, Refusal.leaseNotFound(call.request.lease()));
    }
  }

  /** Called when this node's link to a peer is new. */
  public void onLinkEstablished(NodeId peer) {
    forwarder.onLinkEstablished(peer);
  }

  /** Routes all waiting requests again, with the clock of a new term or with none. */
  void use(@Nullable LeaseClock current) {
    clock = current;
    List<LeaseCall> waiting = forwarder.all();
    waiting.addAll(blocked);
    waiting.forEach(this::route);
  }

  void onUnblocked() {
    mayUnblock = true;
  }

  /** Called once a turn. */
  void check() {
    LeaseClock running = clock;
    if (mayUnblock && running != null) {
      mayUnblock = false;
      for (LeaseCall call : List.copyOf(blocked)) {
        if (!running.blocksRenewal(call.request.lease())) {
          route(call);
        }
      }
    }
    forwarder.flush();
  }

  /** Refuses all waiting requests once the node accepts no new ones. */
  public void endAll() {
    use(null);
  }

  /** A read has the same deadline, and its refusal gives a more precise reason. */
  private void onDeadline(LeaseCall call) {
    if (call.isWaiting) {
      route(call);
    }
  }

  private void stopWaiting(LeaseCall call) {
    if (call.isWaiting) {
      call.isWaiting = false;
      blocked.remove(call);
      forwarder.remove(call);
    }
  }

  private void refuse(LeaseCall call, Refusal refusal) {
    requests.finish(call, Outcome.refused(refusal));
  }
}

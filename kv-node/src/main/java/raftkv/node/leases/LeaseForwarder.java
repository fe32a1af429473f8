package raftkv.node.leases;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;

/**
 * Sends lease requests to the leader, a window at a time, and repeats them until it responds. The
 * repeats back off, or they would keep a slow leader slow. Owned by the loop.
 */
final class LeaseForwarder {
  /** A new leader ignores requests until its clock runs, so it gets early repeats. */
  private static final long FIRST_PAUSE_NANOS = 100_000_000L;

  private static final long MAX_PAUSE_NANOS = 1_000_000_000L;
  private static final long RUN_BITS = 0x7fff_ffff_fff0_0000L;
  private static final int WINDOW = 1_024;

  private final NodeContext context;
  private final NodePorts ports;
  private final LongSupplier random;
  private final SequencedSet<LeaseCall> queued = new LinkedHashSet<>();
  private final Map<Long, LeaseCall> inFlight = new LinkedHashMap<>();

  /**
   * The upper bits differ between runs of this node: a response to its earlier run may arrive in
   * this one, and must not settle a request about another lease.
   */
  private long lastNumber;

  private boolean resendScheduled;

  /** The term whose leader has got the requests in flight; 0 if they have to be sent again. */
  private long sentInTerm;

  /** Whether that leader has responded on this link. From then on, it is slow rather than deaf. */
  private boolean hasResponded;

  LeaseForwarder(NodeContext context, NodePorts ports, LongSupplier random) {
    this.context = context;
    this.ports = ports;
    this.random = random;
  }

  void add(LeaseCall call) {
    queued.add(call);
  }

  void remove(LeaseCall call) {
    queued.remove(call);
    inFlight.remove(call.number);
  }

  /** Takes note of a response. Returns its call, or null if that no longer waits. */
  @Nullable LeaseCall onResponse(NodeId from, long number) {
    hasResponded |= from.equals(context.raft.leader());
    return inFlight.get(number);
  }

  List<LeaseCall> all() {
    List<LeaseCall> all = new ArrayList<>(inFlight.values());
    all.addAll(queued);
    return all;
  }

  /** What was sent on an earlier link may be lost. */
  void onLinkEstablished(NodeId peer) {
    if (peer.equals(context.raft.leader())) {
      sentInTerm = 0;
    }
  }

  /** Fills the window. Called once a turn. */
  void flush() {
    if (context.raft.leader() == null) {
      sentInTerm = 0;
    } else if (sentInTerm != context.raft.term()) {
      sentInTerm = context.raft.term();
      hasResponded = false;
      inFlight.values().forEach(call -> send(call, FIRST_PAUSE_NANOS));
    }
    while (!queued.isEmpty() && inFlight.size() < WINDOW) {
      LeaseCall call = queued.getFirst();
      queued.remove(call);
      if (lastNumber == 0) {
        lastNumber = random.getAsLong() & RUN_BITS;
      }
      call.number = ++lastNumber;
      inFlight.put(call.number, call);
      send(call, hasResponded ? MAX_PAUSE_NANOS : FIRST_PAUSE_NANOS);
    }
    if (!inFlight.isEmpty() && !resendScheduled) {
      resendScheduled = true;
      context.deadlines.at(context.now() + FIRST_PAUSE_NANOS, this::resend);
    }
  }

  /** A request keeps its number, because the response may merely be slow. */
  private void resend() {
    resendScheduled = false;
    for (LeaseCall call : inFlight.values()) {
      if (context.now() - call.sentNanos >= call.pauseNanos) {
        send(call, Math.min(2 * call.pauseNanos, MAX_PAUSE_NANOS));
      }
    }
  }

  private void send(LeaseCall call, long pauseNanos) {
    call.pauseNanos = pauseNanos;
    call.sentNanos = context.now();
    NodeId leader = context.raft.leader();
    if (leader != null && !leader.equals(context.self())) {
      LeaseRequest request = call.request;
      PeerMessage message =
          new PeerMessage.LeaseAsked(call.number, request.lease(), request.renew());
      ports.transport().send(leader, message);
    }
  }
}

package raftkv.node.leases;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.LeaseRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.FormatLevel;
import raftkv.ports.PeerMessage;
import raftkv.raft.NodeId;

/**
 * Sends lease requests to the leader, a window at a time, and repeats them until it responds. Owned
 * by the loop.
 */
final class LeaseForwarder {
  private static final long RESEND_NANOS = 100_000_000L;
  private static final long RUN_BITS = 0x7fff_ffff_fff0_0000L;
  private static final int WINDOW = 1_024;

  /** A leader of the level-2 release queues 256 messages per peer, including Raft's own. */
  private static final int LEVEL_2_WINDOW = 128;

  private final NodeContext context;
  private final NodePorts ports;
  private final LongSupplier random;
  private final Set<LeaseCall> queued = new LinkedHashSet<>();
  private final Map<Long, LeaseCall> inFlight = new LinkedHashMap<>();

  /**
   * The upper bits differ between runs of this node: a response to its earlier run may arrive in
   * this one, and must not settle a request about another lease.
   */
  private long lastNumber;

  private boolean resendScheduled;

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

  /** The call that was sent with this number, or null if it no longer waits. */
  @Nullable LeaseCall find(long number) {
    return inFlight.get(number);
  }

  List<LeaseCall> all() {
    List<LeaseCall> all = new ArrayList<>(inFlight.values());
    all.addAll(queued);
    return all;
  }

  /** Fills the window. Called once a turn. */
  void flush() {
    while (!queued.isEmpty() && inFlight.size() < window()) {
      LeaseCall call = queued.iterator().next();
      queued.remove(call);
      if (lastNumber == 0) {
        lastNumber = random.getAsLong() & RUN_BITS;
      }
      call.number = ++lastNumber;
      inFlight.put(call.number, call);
      send(call);
    }
    if (!inFlight.isEmpty() && !resendScheduled) {
      resendScheduled = true;
      context.deadlines.at(context.now() + RESEND_NANOS, this::resend);
    }
  }

  private int window() {
    return FormatLevel.of(ports.machine().level()).hasLeaseTicks() ? WINDOW : LEVEL_2_WINDOW;
  }

  /** A request keeps its number, because the response may merely be slow. */
  private void resend() {
    resendScheduled = false;
    for (LeaseCall call : inFlight.values()) {
      if (context.now() - call.sentNanos >= RESEND_NANOS) {
        send(call);
      }
    }
  }

  private void send(LeaseCall call) {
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

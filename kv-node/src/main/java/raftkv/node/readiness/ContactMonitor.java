package raftkv.node.readiness;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import raftkv.node.contract.Requests.Contact;
import raftkv.node.turn.NodeContext;
import raftkv.ports.Transport;
import raftkv.raft.NodeId;

/**
 * Decides whether this node is cut off (ADR 118). A node that is merely behind is not: it still
 * renews leases, and its watches miss nothing. Each of these shows contact:
 *
 * <pre>
 *   evidence                                         as of
 *   one of the node's own reads has completed        the read's start
 *   both directions of the link to the leader work   the older of the last append and the last pong
 *   the node leads                                   the last responses of a majority
 *   a heartbeat, while the node is starting or       its arrival
 *   the whole cluster is slow
 * </pre>
 *
 * <p>A node that is {@linkplain ProgressMonitor stuck} would keep its watches silent and its lock
 * waiters queued indefinitely. For it, appends and heartbeats count only while no other voter is
 * ready.
 *
 * <p>Contact is lost 4.5 s after the newest evidence, or later with election timeouts above 2 s.
 * That outlasts an election with a split vote, and lets the client port close first. It also leaves
 * a client 2 s to renew a lease of 10 s elsewhere. Pauses of the process do not count. Owned by the
 * loop.
 */
final class ContactMonitor {
  /** A node that has heard no heartbeat for this many election timeouts is not in an election. */
  private static final int CUT_OFF_TIMEOUTS = 2;

  private static final long MIN_CUT_OFF_NANOS = 4_000_000_000L;

  private final NodeContext context;
  private final Transport transport;
  private final List<Consumer<Contact>> listeners = new ArrayList<>();
  private long evidenceNanos = Long.MIN_VALUE;
  private Contact contact = Contact.PRESENT;

  ContactMonitor(NodeContext context, Transport transport) {
    this.context = context;
    this.transport = transport;
  }

  void subscribe(Consumer<Contact> listener) {
    listeners.add(listener);
    listener.accept(contact);
  }

  /** Records that the node had contact at that time, by {@link NodeContext#awakeNanos}. */
  void record(long awakeNanos) {
    evidenceNanos = Math.max(evidenceNanos, awakeNanos);
  }

  /** Called for an append from this node's leader, or a part of one. */
  void onLeaderHeard(NodeId leader) {
    long ageNanos = Math.max(stepDownNanos(), transport.pongAgeNanos(leader));
    if (ageNanos != Long.MAX_VALUE) {
      record(context.awakeNanos() - ageNanos);
    }
  }

  /** On a leader, records when a majority last responded. */
  void sampleQuorum() {
    if (context.raft.isLeader()) {
      record(context.awakeNanos() - (context.now() - context.raft.view().leaderContactNanos()));
    }
  }

  /** A leader that is cut off together with this node keeps sending appends for this long. */
  private long stepDownNanos() {
    boolean areTwoAQuorum =
        context.members().isVoter(context.self()) && context.members().majority() <= 2;
    return areTwoAQuorum ? 0 : context.raft.quorumTimeoutNanos();
  }

  /** Called once a turn. Reports a change to the listeners. */
  void check(boolean hasServed, boolean isStuck) {
    // A node that is not a member refuses all calls itself, and a single node has no peer to lose.
    if (context.state.refusal() != null || (context.raft.isLeader() && context.peers().isEmpty())) {
      record(context.awakeNanos());
    }
    Contact missing = hasServed ? Contact.LOST : Contact.NEVER_MADE;
    if (isStuck) {
      // Also before it has served: clients would retry indefinitely at a node that is starting.
      missing = Contact.STUCK;
    }
    Contact now = context.awakeNanos() - evidenceNanos < limitNanos() ? Contact.PRESENT : missing;
    if (context.state.isRaiseOverdue()) {
      // Its watches would stay silent until an operator acts.
      now = Contact.NEVER_MADE;
    }
    if (now != contact) {
      contact = now;
      listeners.forEach(listener -> listener.accept(contact));
    }
  }

  private long limitNanos() {
    return Math.max(MIN_CUT_OFF_NANOS, cutOffNanos()) + Readiness.PROBE_NANOS;
  }

  long cutOffNanos() {
    return CUT_OFF_TIMEOUTS * context.raft.longestTimeoutNanos();
  }
}

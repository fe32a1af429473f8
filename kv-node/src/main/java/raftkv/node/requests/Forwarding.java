package raftkv.node.requests;

import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal.Cause;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.requests.WriteCall.State;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.StateMachine.Mark;
import raftkv.ports.Transport.ForwardRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.NodeId;

/**
 * The follower's part of a {@link WriteRouter}: sends a write to the leader, marks it so that this
 * node recognizes its entry, and resends it if the link breaks. Owned by the loop.
 */
final class Forwarding {
  private static final long RESEND_NANOS = 100_000_000;

  private final WriteRouter router;
  private final NodeContext context;
  private final NodePorts ports;
  private final ForwardedWrites forwarded = new ForwardedWrites();
  private final MarkedWrites marked;

  Forwarding(WriteRouter router, NodeContext context, NodePorts ports, LongSupplier random) {
    this.router = router;
    this.context = context;
    this.ports = ports;
    this.marked = new MarkedWrites(random);
  }

  boolean hasRoomFor(WriteCall call, NodeId leader) {
    return forwarded.hasRoomFor(call, leader);
  }

  /** Even a write with an id is marked, because this node may apply it first (safety rule 1.8). */
  void forward(WriteCall call, NodeId leader) {
    boolean marks = context.state.mayGiveResults();
    send(call, leader, marks ? marked.add(call, context.raft.term()) : null);
  }

  private void send(WriteCall call, NodeId leader, @Nullable Mark mark) {
    long remaining = RequestDeadline.shortened(call.request.deadlineNanos() - context.now());
    ForwardRequest request =
        new ForwardRequest(
            mark == null ? call.command() : ports.machine().marked(call.command(), mark),
            call.request.identified(),
            remaining,
            mark == null ? 0 : context.raft.term(),
            call.request.abandoned());
    int copy = call.becomesForwarded();
    forwarded.add(call, leader);
    long term = context.raft.term();
    ports.transport().forward(leader, request, reply -> onForwardReply(call, copy, term, reply));
  }

  /** Called between two turns, so it schedules the next one. */
  private void onForwardReply(WriteCall call, int copy, long term, Outcome<Written> reply) {
    context.wake();
    if (copy != call.copy()) {
      return; // That copy was certainly not applied, and another one is in flight.
    }
    forwarded.remove(call);
    if (call.isDone()) {
      return;
    }
    Check.that(call.state() == State.FORWARDED, "a reply belongs to a forwarded write");
    boolean unknown = reply.isRefusedFor(Reason.OUTCOME_UNKNOWN);
    boolean undecided = unknown || (call.isResent() && !reply.isDone());
    if (undecided && call.mark != null && !call.request.identified()) {
      awaitEntry(call);
      return;
    }
    marked.forget(call);
    if (isNotTaken(reply)) {
      // It was certainly not proposed, so even a write without an id may be sent again (safety rule
      // 3.3).
      router.await(call);
    } else if (!unknown) {
      router.finish(call, reply);
    } else if (call.request.identified()) {
      call.leaveCopyUndecided();
      router.await(call);
    } else {
      router.finish(call, call.unknown(Cause.LINK_LOST));
    }
    if (call.state() == State.WAITING && term != context.raft.term()) {
      router.rerouteNow();
    }
  }

  /**
   * Waits until this node applies the write or an entry of a later term (safety rule 3.5). Neither
   * happens if the copy was lost and the leader stays, so it is resent meanwhile (ADR 54).
   */
  private void awaitEntry(WriteCall call) {
    call.becomes(State.WATCHED);
    context.deadlines.at(context.now() + RESEND_NANOS, () -> resend(call));
  }

  private void resend(WriteCall call) {
    Mark mark = marked.markIn(context.raft.term(), call);
    if (call.state() != State.WATCHED || mark == null) {
      return;
    }
    NodeId leader = context.raft.leader();
    if (call.isAbandoned()) {
      router.finish(call, call.unknown(Cause.LINK_LOST));
    } else if (leader != null && forwarded.hasRoomFor(call, leader)) {
      send(call, leader, mark);
    } else {
      awaitEntry(call);
    }
  }

  /**
   * Whether the other node certainly did not propose the write, and another attempt may succeed.
   */
  private static boolean isNotTaken(Outcome<Written> reply) {
    return reply.isRefusedFor(Reason.NOT_LEADER)
        || reply.isRefusedFor(Reason.NO_LEADER)
        || reply.isRefusedFor(Reason.NOT_READY)
        || reply.isRefusedFor(Reason.STATE_DIVERGED);
  }

  /** Ends the write whose mark this entry has, and resends those that it proves to be dropped. */
  void onApplied(LogEntry entry, Bytes answer) {
    if (marked.isEmpty()) {
      return;
    }
    if (entry.kind() == EntryKind.COMMAND) {
      WriteCall met = marked.takeApplied(ports.machine().markOf(entry.body()));
      if (met != null) {
        // The leader may still be working on it, so it keeps its slot until the reply comes.
        met.becomes(State.DONE);
        router.finish(met, Outcome.of(new Written(entry.position(), answer, false)));
      }
    }
    marked.takeDropped(entry.term()).forEach(router::sendAgain);
  }

  /** Stops looking for marks. Returns the writes without an id, which depended on them. */
  List<WriteCall> takeMarked() {
    return marked.takeAll();
  }

  /** The writes whose last copy has no reply yet. */
  List<WriteCall> inFlight() {
    return forwarded.calls();
  }

  /** Frees what a write has taken here. */
  void release(WriteCall call) {
    if (call.state() == State.FORWARDED) {
      forwarded.remove(call);
    }
    marked.forget(call);
  }
}

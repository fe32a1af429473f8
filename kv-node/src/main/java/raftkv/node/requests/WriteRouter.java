package raftkv.node.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.node.contract.WriteRequest;
import raftkv.node.requests.WriteCall.State;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.NodeState;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.Fence;
import raftkv.ports.Transport.ForwardRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;

/**
 * Brings each write to the leader and waits until it is decided (safety rules 3.1 to 3.4). {@link
 * LeaderWrites} proposes it if this node leads; otherwise {@link Forwarding} sends it on. Waits
 * during elections until the deadline. Answers each write exactly once. Owned by the loop.
 *
 * <p>Here a write waits in {@link WaitingWrites} or {@link HeldWrites}; docs/internals/budgets.md
 * has its whole path. A write whose caller has gone is dropped instead of being proposed or
 * forwarded (ADR 86).
 */
public final class WriteRouter {
  static final Refusal STOPPING = Refusal.notReady("stopping");

  private static final Refusal NO_ROOM_AT_LEADER =
      Refusal.overloaded("writes in flight to the leader");

  final LeaderWrites leading;

  private final Forwarding forwarding;
  private final NodeContext context;
  private final NodePorts ports;

  private final PendingRequests<Written, WriteCall> requests;
  private final WaitingWrites waiting;

  private @Nullable Deadline reroute;

  /** Created up front: linking a lambda takes milliseconds, which would delay a first failover. */
  private final Runnable rerouteTask = this::onReroute;

  WriteRouter(
      NodeContext context,
      NodePorts ports,
      BooleanSupplier snapshotOverdue,
      Supplier<ValueCheck> values,
      LongSupplier random) {
    this.context = context;
    this.ports = ports;
    this.requests = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
    WriteAdmission admission = new WriteAdmission(context, ports, snapshotOverdue, values);
    this.leading = new LeaderWrites(this, context, ports, admission);
    this.forwarding = new Forwarding(this, context, ports, random);
    this.waiting = new WaitingWrites(context.config.maxQueuedBytes());
  }

  /** Accepts a client's write, or refuses it at once. */
  public void begin(WriteRequest request, Consumer<Outcome<Written>> answer) {
    begin(request, 0, answer);
  }

  /** Accepts a write from another node, which is not forwarded again. */
  public void beginForwarded(ForwardRequest request, Consumer<Outcome<Written>> reply) {
    WriteRequest write =
        new WriteRequest(
            request.command(),
            request.identified(),
            WriteRequest.Routing.LEADER_ONLY,
            context.now() + Math.max(0, request.remainingNanos()),
            request.abandoned());
    begin(write, request.onlyInTerm(), reply);
  }

  private void begin(WriteRequest request, long onlyInTerm, Consumer<Outcome<Written>> answer) {
    WriteCall call =
        new WriteCall(
            request, onlyInTerm, outcome -> answer.accept(orFirstAnswer(request, outcome)));
    RaftConfig.Flow flow = context.config.raft().flow();
    if (!flow.fits(call.command()) && context.state.refusal() == null) {
      // Forwarding it would break the stream that other clients' writes share.
      call.answer(
          Outcome.refused(Refusal.tooLarge(call.command().length(), flow.maxCommandBytes())));
    } else if (requests.admit(call, call.request.deadlineNanos())) {
      route(call);
    }
  }

  /**
   * Replaces the refusal of a retry by the answer to its first attempt, if this node has applied
   * that (safety rule 4.1). A stored answer never changes, so even an old state gives the right
   * one.
   */
  private Outcome<Written> orFirstAnswer(WriteRequest request, Outcome<Written> outcome) {
    long applied = ports.machine().appliedIndex();
    if (outcome.isDone() || !request.identified() || !context.state.mayRead(applied)) {
      return outcome;
    }
    Bytes first = ports.machine().answerTo(request.command());
    return first == null
        ? outcome
        : Outcome.of(new Written(new LogPosition(applied, context.raft.term()), first, false));
  }

  /** Every wait ends here, or in {@link #forwardQueued}. */
  void route(WriteCall call) {
    Refusal closed = context.state.refusal();
    Fence doubt = context.state.doubt();
    if (closed != null) {
      finish(call, closed);
    } else if (call.isAbandoned()) {
      finish(call, Refusal.abandoned());
    } else if (doubt != null) {
      // It is not known which replica is right, and the leader's may be wrong.
      finish(call, doubt.refusal());
    } else if (context.raft.isLeader()) {
      lead(call);
    } else {
      follow(call);
    }
  }

  private void lead(WriteCall call) {
    if (context.state.isFenced() || awaitsRaise()) {
      // Leadership is being transferred to another node, or the level is being raised.
      await(call);
    } else {
      leading.propose(call);
    }
  }

  private void follow(WriteCall call) {
    NodeId leader = context.raft.leader();
    if (call.request.routing() == WriteRequest.Routing.LEADER_ONLY) {
      finish(call, Refusal.notLeader());
    } else if (context.state.isRaiseOverdue()) {
      finish(call, NodeState.OLD_FORMAT.refusal());
    } else if (leader == null || awaitsRaise() || (call.wasForwarded() && isTooLate(call))) {
      await(call);
    } else if (waiting.hasQueued() || !forwarding.hasRoomFor(call, leader)) {
      queue(call);
    } else {
      forwarding.forward(call, leader);
    }
  }

  /**
   * Safety rule 5.9. An empty follower forwards: it knows nothing of the cluster's level, and its
   * snapshot may take minutes to arrive.
   */
  private boolean awaitsRaise() {
    return ports.machine().isBelowServedLevel()
        && (context.raft.isLeader() || ports.machine().appliedIndex() > 0);
  }

  /**
   * Whether it is too late to send the write again. The new copy would not be decided before the
   * deadline, and the outcome would be unknown although it is certain now that no copy was
   * proposed.
   */
  private boolean isTooLate(WriteCall call) {
    return call.request.deadlineNanos() - context.now() < context.config.rerouteNanos();
  }

  void await(WriteCall call) {
    if (mayWait(call)) {
      call.becomes(State.WAITING);
      waiting.add(call);
      armReroute();
    }
  }

  private void queue(WriteCall call) {
    if (mayWait(call)) {
      call.becomes(State.QUEUED);
      waiting.queue(call);
      armReroute();
    }
  }

  /**
   * Whether the write may wait; refuses it if not. Writes that were forwarded before are not
   * counted again, because their number is limited already.
   */
  private boolean mayWait(WriteCall call) {
    if (!call.wasForwarded() && !waiting.hasRoomFor(call)) {
      finish(call, Refusal.overloaded("bytes of writes waiting for a leader"));
    }
    return !call.isDone();
  }

  private void armReroute() {
    if (reroute == null) {
      long at = context.now() + context.config.rerouteNanos();
      reroute = context.deadlines.at(at, rerouteTask);
    }
  }

  /** For a write that returns after leadership has changed: the new leader needs no backoff. */
  void rerouteNow() {
    if (reroute != null) {
      context.deadlines.cancel(reroute);
    }
    reroute = context.deadlines.at(context.now(), rerouteTask);
    context.wake();
  }

  private void onReroute() {
    reroute = null;
    routeWaiting();
  }

  /** Routes all waiting writes again. Called after each change of leadership, and by a timer. */
  void routeWaiting() {
    waiting.takeAll().forEach(this::route);
  }

  /** Forwards queued writes as far as the leader accepts more. */
  void forwardQueued() {
    NodeId leader = context.raft.leader();
    if (leader == null || context.raft.isLeader() || context.state.doubt() != null) {
      return; // All waiting writes are routed again later.
    }
    WriteCall next = waiting.firstQueued();
    while (next != null && forwarding.hasRoomFor(next, leader)) {
      waiting.removeFirstQueued();
      if (next.isAbandoned()) {
        finish(next, Refusal.abandoned());
      } else if (isTooLate(next)) {
        finish(next, NO_ROOM_AT_LEADER);
      } else {
        forwarding.forward(next, leader);
      }
      next = waiting.firstQueued();
    }
  }

  // Decisions.

  /** Called when the entry was applied, with the state machine's answer. */
  public void onApplied(LogEntry entry, Bytes answer) {
    leading.onApplied(entry.position(), answer);
    forwarding.onApplied(entry, answer);
  }

  /**
   * Whether this node learns the outcome from its log, instead of calling it unknown. Only for
   * writes without an id, which must not be sent twice. A fenced replica must not answer from its
   * own state (safety rule 7.1).
   */
  boolean readsOutcomeFromLog(WriteCall call) {
    return !call.request.identified()
        && call.request.routing() == WriteRequest.Routing.ANY
        && context.state.mayGiveResults();
  }

  /** Routes a write again that was certainly not applied. */
  void sendAgain(WriteCall call) {
    if (!call.isDone()) {
      release(call);
      call.becomesDropped();
      await(call);
      rerouteNow();
    }
  }

  private void onDeadline(WriteCall call) {
    if (call.state() == State.HELD) {
      finish(call, Refusal.overloaded(call.backlog()));
      return;
    }
    if (call.state() != State.WAITING && call.state() != State.QUEUED) {
      finish(call, call.unknown(Cause.DEADLINE));
      return;
    }
    Refusal obstacle = context.state.refusal(Use.WRITE);
    if (obstacle != null) {
      finish(call, obstacle);
    } else if (call.state() == State.QUEUED) {
      finish(call, NO_ROOM_AT_LEADER);
    } else if (call.postponed != null && context.raft.isLeader()) {
      finish(call, call.postponed.refusal());
    } else {
      finish(call, context.lateRefusal());
    }
  }

  /**
   * Ends, with an unknown outcome, the writes whose outcome this node can no longer learn.
   *
   * <pre>
   *   cause      proposed here          forwarded, and marked without an id   other forwarded
   *   SNAPSHOT   LeaderWrites.onJump    end                                   get the reply
   *   FENCED     end                    end (safety rule 7.1)                 get the reply
   *   REMOVED    end                    end, unless a reply to the only copy  get the reply
   *                                     is due (safety rule 13.17)
   *   STOPPING   end                    end                                   end
   * </pre>
   *
   * <p>The remaining writes were certainly not applied. They are routed again, or refused at a
   * stop.
   */
  void endWrites(Cause cause) {
    List<WriteCall> unknown = new ArrayList<>(forwarding.takeMarked());
    if (cause == Cause.REMOVED) {
      unknown.removeIf(call -> call.state() == State.FORWARDED && !call.isResent());
    }
    if (cause != Cause.SNAPSHOT) {
      unknown.addAll(leading.takeProposed());
    }
    if (cause == Cause.STOPPING) {
      unknown.addAll(forwarding.inFlight());
    }
    unknown.forEach(call -> finish(call, call.unknown(cause)));
    if (cause == Cause.STOPPING) {
      waiting.takeAll().forEach(call -> finish(call, STOPPING));
      leading.heldCalls().forEach(call -> finish(call, STOPPING));
    } else if (cause != Cause.SNAPSHOT) {
      routeWaiting();
    }
  }

  /** Whether this node has no open writes. */
  public boolean isIdle() {
    return requests.isEmpty();
  }

  void finish(WriteCall call, Refusal refusal) {
    finish(call, Outcome.refused(refusal));
  }

  void finish(WriteCall call, Outcome<Written> outcome) {
    if (requests.remove(call)) {
      release(call);
      call.answer(outcome);
    }
  }

  private void release(WriteCall call) {
    forwarding.release(call);
    leading.release(call);
  }
}

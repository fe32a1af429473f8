package raftkv.node.requests;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.WriteRequest;
import raftkv.node.requests.WriteCall.State;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.Budget;
import raftkv.ports.Fence;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateMachine;
import raftkv.ports.StateMachine.Mark;
import raftkv.ports.Transport.ForwardRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.raft.DiskSpace;
import raftkv.raft.EntryKind;
import raftkv.raft.LogEntry;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;
import raftkv.raft.ProposeResult;
import raftkv.raft.RaftConfig;

/**
 * Brings each write to the leader and waits until it is decided (safety rules 3.1 to 3.4). Proposes
 * the write on this node if it leads, else forwards it to the leader. Waits during elections until
 * the deadline. Answers each write exactly once. Owned by the loop.
 *
 * <p>A write can wait in seven places, listed in the order of its path. Each guards another
 * resource. The last three are in this class, where at most 16,384 requests may be open.
 *
 * <pre>
 *   where and who       for what           bound              ends when         refusal
 * 1 InboundBudget       memory to receive  1/32 of the heap,  an earlier large  none: flow control.
 *   requests above      the request        at most 16 MiB     call ends         A stalled upload is
 *   32 KiB                                                                      dropped
 * 2 OutboundBudget      memory for its     32 MiB of waiting  clients read      "requests waiting
 *   writes that will    response           requests, 8 MiB    responses, or     for a large
 *   return values                          per connection     stall for 30 s    response"
 * 3 WriteWindow         less cost in       1/16 of the heap,  earlier writes    "writes waiting for
 *   all but light       flight from this   at most 48 MiB     are decided       their turn"
 *   writes              node
 * 4 Inbox               the next turn      8,192 requests,    a turn takes it   "queued requests"
 *   every write                            32 MiB
 * 5 WaitingWrites       a leader that      32 MiB, shared     a leader is       "bytes of writes
 *   on any node         takes writes       with 6             known; retried    waiting for a
 *                                                             every 20 ms       leader"; NO_LEADER
 *                                                                               at the deadline
 * 6 WaitingWrites       one of the slots   as 5               the leader        as 5; "writes in
 *   on a follower       to the leader:                        answers an        flight to the
 *                       2,048, or 16 MiB                      earlier write     leader" when late
 * 7 HeldWrites          disk, apply,       8,192 writes;      the leader has    names the backlog;
 *   on the leader       values, members    1/16 of the heap,  caught up, or     DISK_FULL if that
 *                       or a checkpoint    at most 32 MiB     no longer leads   is a full disk
 * </pre>
 *
 * <p>A quoted refusal is OVERLOADED, with that text as its limit. The write's deadline ends the
 * waits 3, 5, 6 and 7 at once, and is checked after 2. A forwarded write passes 4 and 7 on the
 * leader. A write whose caller has gone is dropped instead of being proposed or forwarded (ADR 86).
 */
public final class WriteRouter {
  private static final Refusal NO_ROOM_AT_LEADER =
      Refusal.overloaded("writes in flight to the leader");

  private static final String VALUE_BACKLOG = "writes waiting for values";

  private static final long RESEND_NANOS = 100_000_000;

  private final NodeContext context;
  private final NodePorts ports;

  private final PendingRequests<Written, WriteCall> requests;
  private final WriteAdmission admission;
  private final HeldWrites held;

  private final PendingProposals pending = new PendingProposals();

  private final ForwardedWrites forwarded;
  private final WaitingWrites waiting;

  private @Nullable Deadline reroute;

  /** Created up front: linking a lambda takes milliseconds, which would delay a first failover. */
  private final Runnable rerouteTask = this::onReroute;

  private long ledTerm;

  /** Limits the answers to undecided writes that were proposed on this node. */
  private final Budget answers;

  /** Forwarded writes without an id from level 2 on, and all from level 6 on. */
  private final MarkedWrites marked;

  private final ProposedMarks proposedMarks = new ProposedMarks();

  WriteRouter(
      NodeContext context,
      NodePorts ports,
      BooleanSupplier snapshotOverdue,
      Supplier<ValueCheck> values,
      LongSupplier random) {
    this.marked = new MarkedWrites(random);
    this.forwarded = new ForwardedWrites(ports.machine());
    this.context = context;
    this.ports = ports;
    this.requests = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
    this.admission = new WriteAdmission(context, ports, snapshotOverdue, values);
    this.held = new HeldWrites(context.config);
    this.answers = Budget.ofBytes(context.config.maxAnswerBytes());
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
  private void route(WriteCall call) {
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
    if (context.state.isFenced()) {
      // Leadership is being transferred to another node.
      await(call);
    } else {
      propose(call);
    }
  }

  private void follow(WriteCall call) {
    NodeId leader = context.raft.leader();
    if (call.request.routing() == WriteRequest.Routing.LEADER_ONLY) {
      finish(call, Refusal.notLeader());
    } else if (leader == null || (call.wasForwarded() && isTooLate(call))) {
      await(call);
    } else if (waiting.hasQueued() || !forwarded.hasRoomFor(call, leader)) {
      queue(call);
    } else {
      forward(call, leader);
    }
  }

  /**
   * Whether it is too late to send the write again. The new copy would not be decided before the
   * deadline, and the outcome would be unknown although it is certain now that no copy was
   * proposed.
   */
  private boolean isTooLate(WriteCall call) {
    return call.request.deadlineNanos() - context.now() < context.config.rerouteNanos();
  }

  private void propose(WriteCall call) {
    if (call.onlyInTerm != 0 && call.onlyInTerm != context.raft.term()) {
      finish(call, Refusal.notLeader());
      return;
    }
    Mark mark = markOf(call);
    if (mark != null && proposedMarks.mayContain(mark)) {
      // Its sender sees the first copy's fate in the log.
      finish(call, call.unknown(Cause.LINK_LOST));
      return;
    }
    StateMachine.Examined command = ports.machine().examine(call.command());
    boolean mayHaveRisen = context.doesLevelRise() || !context.raft.hasAppliedFirstEntry();
    if (command.level() > ports.machine().level() && mayHaveRisen) {
      // The entry that raises the level may be committed, and not applied here yet (safety rule
      // 5.9).
      await(call);
      return;
    }
    Refusal refusal = admission.refusal(command, call);
    if (refusal != null) {
      refuse(call, refusal);
      return;
    }
    if (waitsForValues(call, command)) {
      return;
    }
    int answer = command.answerBytes();
    String backlog = backlog(call, answer);
    if (backlog != null) {
      hold(call, answer, backlog);
      return;
    }
    DiskSpace wanted = command.freesSpace() ? DiskSpace.RESERVE : DiskSpace.FREE;
    onProposed(call, answer, context.raft.propose(call.command(), wanted));
  }

  private void refuse(WriteCall call, Refusal refusal) {
    if (admission.postpones(call, refusal)) {
      await(call);
    } else {
      finish(call, refusal);
    }
  }

  /** Holds a write until its values are loaded, and all later writes behind it (ADR 60). */
  private boolean waitsForValues(WriteCall call, StateMachine.Examined command) {
    if (call.state() != State.HELD) {
      boolean waits = admission.loadsValues(command, call) || held.anyWaitsForValues();
      if (waits && held.offerForValues(call)) {
        call.becomesHeld(VALUE_BACKLOG);
      } else if (waits) {
        finish(call, Refusal.overloaded(VALUE_BACKLOG));
      }
      return waits;
    }
    if (held.waitsForValues(call)) {
      if (admission.loadsValues(command, call)) {
        return true;
      }
      held.remove(call);
      call.becomes(State.WAITING);
    }
    return false;
  }

  /** The mark that another node gave the write, or null. */
  private @Nullable Mark markOf(WriteCall call) {
    return call.onlyInTerm == 0 ? null : ports.machine().markOf(call.command());
  }

  private void onProposed(WriteCall call, int answer, ProposeResult result) {
    if (result instanceof ProposeResult.Accepted accepted) {
      call.becomesProposed(answer);
      if (answer > 0) {
        answers.add(answer);
      }
      Mark mark = markOf(call);
      if (mark != null) {
        proposedMarks.add(mark);
      }
      pending.add(accepted.position(), call);
      ledTerm = accepted.position().term();
    } else if (result instanceof ProposeResult.Overloaded) {
      hold(call, answer, "uncommitted proposals");
    } else if (result instanceof ProposeResult.DiskFull) {
      refuse(call, admission.shortage());
    } else {
      boolean later =
          result instanceof ProposeResult.HandingOver || result instanceof ProposeResult.NotLeader;
      Check.that(later, "the result is HandingOver or NotLeader");
      await(call);
    }
  }

  /** Returns what the write has to wait for before it is proposed, or null. */
  private @Nullable String backlog(WriteCall call, int answer) {
    WriteCall ahead = call.state() == State.HELD ? null : held.ahead(answer);
    if (ahead != null) {
      return ahead.backlog();
    }
    return answer > 0 && !answers.hasRoom(answer)
        ? "entries to be answered with"
        : admission.backlog();
  }

  private void hold(WriteCall call, int answer, String backlog) {
    if (call.state() == State.HELD || held.offer(call, answer)) {
      call.becomesHeld(backlog);
    } else {
      finish(call, Refusal.overloaded(backlog));
    }
  }

  /** Routes held writes as far as this node has caught up, or no longer leads. */
  void releaseHeld() {
    if (!held.isEmpty() && held.release(this::route)) {
      context.wake();
    }
  }

  private void await(WriteCall call) {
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
  private void rerouteNow() {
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

  // Forwarding.

  private void forward(WriteCall call, NodeId leader) {
    boolean mayApplyFirst =
        FormatLevel.of(ports.machine().level()).allowsOffers() && context.state.mayGiveResults();
    boolean marks = mayApplyFirst || findsItsFateHere(call);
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

  /** Forwards queued writes as far as the leader accepts more. */
  void forwardQueued() {
    NodeId leader = context.raft.leader();
    if (leader == null || context.raft.isLeader() || context.state.doubt() != null) {
      return; // All waiting writes are routed again later.
    }
    WriteCall next = waiting.firstQueued();
    while (next != null && forwarded.hasRoomFor(next, leader)) {
      waiting.removeFirstQueued();
      if (next.isAbandoned()) {
        finish(next, Refusal.abandoned());
      } else if (isTooLate(next)) {
        finish(next, NO_ROOM_AT_LEADER);
      } else {
        forward(next, leader);
      }
      next = waiting.firstQueued();
    }
  }

  /** Called between two turns, so it schedules the next one. */
  private void onForwardReply(WriteCall call, int copy, long term, Outcome<Written> reply) {
    context.wake();
    if (copy != call.copy()) {
      return; // That copy was certainly not applied, and another one is under way.
    }
    forwarded.remove(call);
    if (call.isDone()) {
      return;
    }
    Check.that(call.state() == State.FORWARDED, "a reply belongs to a forwarded write");
    boolean unknown = reply.isRefusedFor(Reason.OUTCOME_UNKNOWN);
    boolean undecided = unknown || (call.isResent() && !reply.isDone());
    if (undecided && call.mark != null && !call.request.identified()) {
      watch(call);
      return;
    }
    marked.forget(call);
    if (isNotTaken(reply)) {
      // It was certainly not proposed, so even a write without an id may be sent again (safety rule
      // 3.3).
      await(call);
    } else if (!unknown) {
      finish(call, reply);
    } else if (call.request.identified()) {
      call.leaveCopyUndecided();
      await(call);
    } else {
      finish(call, call.unknown(Cause.LINK_LOST));
    }
    if (call.state() == State.WAITING && term != context.raft.term()) {
      rerouteNow();
    }
  }

  /**
   * Waits until this node applies the write or an entry of a later term (safety rule 3.5). Neither
   * happens if the copy was lost and the leader stays, so it is resent meanwhile (ADR 54).
   */
  private void watch(WriteCall call) {
    call.becomes(State.WATCHED);
    if (FormatLevel.of(ports.machine().level()).resendsWrites()) {
      context.deadlines.at(context.now() + RESEND_NANOS, () -> resend(call));
    }
  }

  private void resend(WriteCall call) {
    Mark mark = marked.markIn(context.raft.term(), call);
    if (call.state() != State.WATCHED || mark == null) {
      return;
    }
    NodeId leader = context.raft.leader();
    if (call.isAbandoned()) {
      finish(call, call.unknown(Cause.LINK_LOST));
    } else if (leader != null && forwarded.hasRoomFor(call, leader)) {
      send(call, leader, mark);
    } else {
      watch(call);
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

  // Decisions.

  /** Called when the entry was applied, with the state machine's answer. */
  public void onApplied(LogEntry entry, Bytes answer) {
    LogPosition position = entry.position();
    for (PendingProposals.Decided decided : pending.takeDecided(position)) {
      if (decided.applied()) {
        finish(decided.call(), Outcome.of(new Written(position, answer, false)));
      } else if (findsItsFateHere(decided.call())) {
        sendAgain(decided.call());
      } else {
        finish(decided.call(), Refusal.dropped());
      }
    }
    if (!marked.isEmpty()) {
      watchMarked(entry, answer);
    }
    if (!held.isEmpty()) {
      context.wake();
    }
  }

  private void watchMarked(LogEntry entry, Bytes answer) {
    if (entry.kind() == EntryKind.COMMAND) {
      WriteCall met = marked.takeApplied(ports.machine().markOf(entry.body()));
      if (met != null) {
        // The leader may still be working on it, so it keeps its slot until the reply comes.
        met.becomes(State.DONE);
        finish(met, Outcome.of(new Written(entry.position(), answer, false)));
      }
    }
    marked.takeDropped(entry.term()).forEach(this::sendAgain);
  }

  /**
   * Whether this node waits for the fate of the write itself instead of calling it unknown. Only
   * for writes without an id, which must not be sent twice, and only from level 2 on. A fenced
   * replica must not answer from its own state (safety rule 7.1).
   */
  private boolean findsItsFateHere(WriteCall call) {
    return !call.request.identified()
        && call.request.routing() == WriteRequest.Routing.ANY
        && context.state.mayGiveResults()
        && FormatLevel.of(ports.machine().level()).marksWrites();
  }

  /** Routes a write again that was certainly not applied. */
  private void sendAgain(WriteCall call) {
    if (!call.isDone()) {
      forwarded.remove(call);
      releaseAnswer(call);
      call.becomesDropped();
      await(call);
      rerouteNow();
    }
  }

  /**
   * Called when a snapshot has replaced the state up to this position. The sessions in the snapshot
   * may contain the answer to a write; otherwise its fate is unknown (safety rule 3.1).
   */
  void onJump(LogPosition position) {
    for (WriteCall call : marked.takeAll()) {
      finish(call, call.unknown(Cause.SNAPSHOT));
    }
    for (WriteCall call : pending.takeThrough(position.index())) {
      Bytes answer = ports.machine().answerTo(call.command());
      if (answer == null || context.state.isFenced()) {
        finish(call, call.unknown(Cause.SNAPSHOT));
      } else {
        finish(call, Outcome.of(new Written(position, answer, false)));
      }
    }
  }

  /**
   * Detects that this node has lost the leadership in which it proposed the newest writes. Their
   * entries are often committed soon after that, so they wait for two more election timeouts
   * (safety rule 3.2).
   */
  void checkLeadership() {
    boolean leads = context.raft.isLeader() && context.raft.term() == ledTerm;
    if (ledTerm == 0 || leads) {
      return;
    }
    ledTerm = 0;
    proposedMarks.clear();
    long patience = 2 * context.raft.longestTimeoutNanos();
    context.deadlines.at(context.now() + patience, giveUpOn(pending.calls()));
  }

  private Runnable giveUpOn(List<WriteCall> orphans) {
    return () -> {
      for (WriteCall call : orphans) {
        if (!findsItsFateHere(call)) {
          finish(call, call.unknown(Cause.LEADERSHIP_LOST));
        }
      }
    };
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
      finish(call, Refusal.noLeader());
    }
  }

  /**
   * Called when this replica is fenced (safety rule 7.1), or when it is not known which replica is
   * right.
   */
  void onDiverged() {
    for (WriteCall call : marked.takeAll()) {
      finish(call, call.unknown(Cause.FENCED));
    }
    for (WriteCall call : pending.calls()) {
      finish(call, call.unknown(Cause.FENCED));
    }
    routeWaiting();
  }

  /**
   * Called when this node stops receiving the log (safety rule 13.17). A forwarded write still gets
   * the leader's reply, unless that would say nothing about an earlier copy.
   */
  void onSuspended() {
    for (WriteCall call : marked.takeAll()) {
      if (call.state() != State.FORWARDED || call.isResent()) {
        finish(call, call.unknown(Cause.REMOVED));
      }
    }
    for (WriteCall call : pending.takeThrough(Long.MAX_VALUE)) {
      finish(call, call.unknown(Cause.REMOVED));
    }
    routeWaiting();
  }

  /**
   * Answers all writes. The fate of those that were proposed or forwarded is unknown; the others
   * were certainly not applied.
   */
  void endAll(Cause cause, Refusal ofWaiting) {
    for (WriteCall call : pending.takeThrough(Long.MAX_VALUE)) {
      finish(call, call.unknown(cause));
    }
    for (WriteCall call : forwarded.calls()) {
      finish(call, call.unknown(cause));
    }
    for (WriteCall call : marked.takeAll()) {
      finish(call, call.unknown(cause));
    }
    for (WriteCall call : waiting.takeAll()) {
      finish(call, ofWaiting);
    }
    held.calls().forEach(call -> finish(call, ofWaiting));
  }

  /** Whether this node has no open writes. */
  public boolean isIdle() {
    return requests.isEmpty();
  }

  private void finish(WriteCall call, Refusal refusal) {
    finish(call, Outcome.refused(refusal));
  }

  private void finish(WriteCall call, Outcome<Written> outcome) {
    if (!requests.remove(call)) {
      return;
    }
    if (call.state() == State.FORWARDED) {
      forwarded.remove(call);
    } else if (call.state() == State.HELD) {
      held.remove(call);
    }
    if (!marked.isEmpty()) {
      marked.forget(call);
    }
    releaseAnswer(call);
    call.answer(outcome);
  }

  private void releaseAnswer(WriteCall call) {
    int reserved = call.takeAnswerBytes();
    if (reserved > 0) {
      answers.end(reserved);
    }
  }
}

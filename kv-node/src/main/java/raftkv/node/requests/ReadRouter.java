package raftkv.node.requests;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.Condition;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.ReadRequest.Stale;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodeState;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.Fence;
import raftkv.ports.FormatLevel;
import raftkv.ports.StateMachine;
import raftkv.raft.Check;
import raftkv.raft.ReadOutcome;
import raftkv.raft.ReadResult;

/**
 * Decides when the state machine may be read (safety rules 2.1 to 2.4). The core confirms all
 * linearizable reads of one turn together. After that they wait until the read index is applied.
 * Stale reads wait only for the index that they name. After a restart they also wait until the
 * entries that were known to be committed are applied again (safety rule 2.3). A node with a
 * partial state treats them as linearizable (2.5), and one that catches up after its start holds
 * them (2.6). If the state may be older than a read allows, that read briefly becomes linearizable
 * (2.4). Below the served level, most reads wait for the raise (5.9). Owned by the loop.
 */
public final class ReadRouter {
  /**
   * The number of unconfirmed batches in the core, which is enough for a slow network. The limit is
   * needed because the core keeps every batch until a leader answers, and the leader may have
   * disappeared.
   */
  private static final int MAX_ASKED = 1_024;

  /** How long a stale read waits for a catch-up, before its client tries another node. */
  private static final long CATCH_UP_WAIT_NANOS = 2_000_000_000L;

  /**
   * A bounded read waits for a read index only while the state is younger than this. A healthy node
   * dates its state twice a second, so an older state means that another node is a better try.
   */
  private static final long MAX_REFRESH_AGE_NANOS = 1_500_000_000L;

  /** More than can begin within the deadline of the first. */
  private static final int MAX_PROBES = 16;

  private record Asked(ReadBatch batch, long nanos) {}

  private final NodeContext context;
  private final StateMachine machine;
  private final IndexWaiters applied;
  private final PendingRequests<Long, ReadCall> requests;

  /** The node's own reads, which neither count against the clients' limit nor suffer from it. */
  private final PendingRequests<Long, ReadCall> probes;

  /** Reads that were not given to the core yet, or must be given to it again. */
  private ReadBatch unasked = new ReadBatch();

  private final Map<Long, Asked> asked = new LinkedHashMap<>();
  private final StateAge age = new StateAge();

  /** Stale reads that wait until this node has caught up after its start. */
  private final ReadBatch awaitingCatchUp = new ReadBatch();

  /** Reads that wait until an index is applied. */
  private final Set<ReadCall> awaitingIndex = new LinkedHashSet<>();

  /** The optional reads, wherever they wait. */
  private final Set<ReadCall> optional = new LinkedHashSet<>();

  private long lastReadId;

  ReadRouter(NodeContext context, StateMachine machine, IndexWaiters applied) {
    this.context = context;
    this.machine = machine;
    this.applied = applied;
    this.requests = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
    this.probes =
        new PendingRequests<>(
            context, new PendingRequests.Limit("probes", MAX_PROBES), this::onDeadline);
  }

  public void begin(ReadRequest request, Consumer<Outcome<Long>> answer) {
    begin(requests, request, answer);
  }

  /** Begins a linearizable read of the node itself. */
  public void probe(long deadlineNanos, Consumer<Outcome<Long>> answer) {
    begin(probes, new ReadRequest(new ReadRequest.Linearizable(), deadlineNanos), answer);
  }

  private void begin(
      PendingRequests<Long, ReadCall> table, ReadRequest request, Consumer<Outcome<Long>> answer) {
    ReadCall call = new ReadCall(table, request, answer);
    Stale stale = call.stale();
    long deadline =
        stale != null && waitsForCatchUp(stale)
            ? Math.min(request.deadlineNanos(), context.now() + CATCH_UP_WAIT_NANOS)
            : request.deadlineNanos();
    if (!table.admit(call, deadline)) {
      return;
    }
    if (request.isOptional()) {
      optional.add(call);
    }
    Fence reportable = context.state.reportable();
    if (reportable != null) {
      finish(call, Outcome.refused(reportable.refusal()));
    } else if (stale == null || context.state.awaitsReadIndex()) {
      unasked.add(call);
    } else if (context.lag.holdsStaleReads()) {
      awaitingCatchUp.add(call);
    } else {
      awaitApplied(call, neededIndex(stale));
    }
  }

  /** A read that has to wait for its index anyway keeps its whole deadline. */
  private boolean waitsForCatchUp(Stale stale) {
    return context.state.awaitsReadIndex()
        || (context.lag.holdsStaleReads() && machine.appliedIndex() >= neededIndex(stale));
  }

  private long neededIndex(Stale stale) {
    return Math.max(stale.minIndex(), context.state.replayTarget());
  }

  /** Called once a turn. Continues with the stale reads that have waited for the catch-up. */
  public void releaseHeld() {
    if (!awaitingCatchUp.isEmpty() && !context.lag.holdsStaleReads()) {
      for (ReadCall call : awaitingCatchUp.takeAll()) {
        awaitApplied(call, neededIndex(Check.present(call.stale(), "only stale reads are held")));
      }
    }
  }

  /** Asks the core to confirm all reads of this turn. */
  void ask() {
    if (!mayAsk()) {
      return;
    }
    long readId = lastReadId + 1;
    ReadResult result = context.raft.confirmRead(readId);
    if (result instanceof ReadResult.Queued) {
      lastReadId = readId;
      asked.put(readId, new Asked(unasked, context.now()));
      unasked = new ReadBatch();
    } else {
      Check.that(result instanceof ReadResult.NoLeader, "the result is NoLeader");
    }
  }

  /** Whether there are reads that the core can be asked about now. */
  boolean mayAsk() {
    return !unasked.isEmpty()
        && asked.size() < MAX_ASKED
        && context.state.mayGiveResults()
        && context.raft.leader() != null;
  }

  /**
   * The number of linearizable reads that wait for a leader's confirmation, including answered
   * ones.
   */
  int held() {
    int held = unasked.size();
    for (Asked some : asked.values()) {
      held += some.batch.size();
    }
    return held;
  }

  /** Handles the core's answer for a batch. */
  public void onOutcome(ReadOutcome outcome) {
    Asked answered = asked.remove(outcome.readId());
    if (answered == null) {
      return;
    }
    List<ReadCall> calls = answered.batch.takeAll();
    if (outcome instanceof ReadOutcome.Confirmed confirmed) {
      context.state.onReadIndex(confirmed.readIndex());
      age.onConfirmed(confirmed.readIndex(), answered.nanos, machine.appliedIndex());
      for (ReadCall call : calls) {
        call.isConfirmed = true;
        Stale stale = call.stale();
        awaitApplied(call, Math.max(confirmed.readIndex(), stale == null ? 0 : stale.minIndex()));
      }
    } else {
      Check.that(outcome instanceof ReadOutcome.Abandoned, "the outcome is Abandoned");
      calls.forEach(this::holdBack);
    }
  }

  private void holdBack(ReadCall call) {
    if (!call.isDone()) {
      unasked.add(call);
    }
  }

  private void awaitApplied(ReadCall call, long index) {
    if (call.isDone()) {
      return;
    }
    if (machine.appliedIndex() >= index) {
      settle(call);
    } else {
      awaitingIndex.add(call);
      call.waitsAt(applied.await(index, () -> settle(call)));
    }
  }

  private void settle(ReadCall call) {
    if (!context.state.mayGiveResults()) {
      refuse(call);
    } else if (needsRaise(call)) {
      awaitRaise(call);
    } else if (isFreshEnough(call)) {
      finish(call, Outcome.of(machine.appliedIndex()));
    } else {
      refresh(call);
    }
  }

  /** Probes pass, because they tell a node whether it lags or the whole cluster has a low level. */
  private boolean needsRaise(ReadCall call) {
    if (call.stale() == null) {
      return machine.isBelowServedLevel() && call.owner != probes;
    }
    return call.needsHistory() && !FormatLevel.of(machine.level()).hasHistory();
  }

  private void awaitRaise(ReadCall call) {
    if (context.state.isRaiseOverdue()) {
      finish(call, Outcome.refused(NodeState.OLD_FORMAT.refusal()));
    } else {
      awaitApplied(call, machine.appliedIndex() + 1);
    }
  }

  private boolean isFreshEnough(ReadCall call) {
    Stale stale = call.stale();
    if (stale == null || stale.maxStalenessNanos() == 0 || call.isConfirmed) {
      return true;
    }
    long ageNanos = ageNanos();
    return ageNanos != StateAge.UNKNOWN && ageNanos <= stale.maxStalenessNanos();
  }

  private long ageNanos() {
    long asOfNanos = age.completeAsOfNanos(machine.appliedIndex());
    return asOfNanos == StateAge.UNKNOWN ? StateAge.UNKNOWN : context.clock() - asOfNanos;
  }

  private Outcome<Long> tooStale() {
    return Outcome.refused(Refusal.tooStale(ageNanos()));
  }

  /** Asks for a read index. Half of the read's time is left for a try on another node. */
  private void refresh(ReadCall call) {
    long now = context.clock();
    long ageNanos = ageNanos();
    long waitNanos = Math.min(MAX_REFRESH_AGE_NANOS - ageNanos, (call.deadlineNanos() - now) / 2);
    if (ageNanos == StateAge.UNKNOWN || waitNanos <= 0) {
      finish(call, tooStale());
      return;
    }
    leaveWaiters(call);
    unasked.add(call);
    call.refreshTimer = context.deadlines.at(now + waitNanos, () -> endRefresh(call));
  }

  /** Another read's index may have dated the state meanwhile. Its own is not applied yet. */
  private void endRefresh(ReadCall call) {
    call.isConfirmed = false;
    boolean isFresh = context.state.mayRead(machine.appliedIndex()) && isFreshEnough(call);
    finish(call, isFresh ? Outcome.of(machine.appliedIndex()) : tooStale());
  }

  private void onDeadline(ReadCall call) {
    IndexWaiters.Place place = call.place();
    // A stale read that waits for the raise depends on the leader, as a linearizable one does.
    Stale stale = needsRaise(call) ? null : call.stale();
    if (context.state.mayGiveResults() && place != null) {
      finish(call, notApplied(stale, place.index()));
    } else if (context.state.mayGiveResults() && waitsOnlyForFirstContact(stale)) {
      finish(call, isFreshEnough(call) ? Outcome.of(machine.appliedIndex()) : tooStale());
    } else {
      finish(call, Outcome.refused(notConfirmed(stale)));
    }
  }

  private Refusal notConfirmed(@Nullable Stale stale) {
    Refusal obstacle = context.state.refusal(Use.READ);
    if (obstacle != null) {
      return obstacle;
    }
    if (stale == null) {
      return context.lateRefusal();
    }
    return (context.state.awaitsReadIndex() ? NodeState.PARTIAL : NodeState.CATCHING_UP).refusal();
  }

  /** There may be no quorum, and then even a stale read with a short deadline has to work. */
  private boolean waitsOnlyForFirstContact(@Nullable Stale stale) {
    return stale != null
        && !context.state.awaitsReadIndex()
        && !context.lag.isCatchingUpAfterStart()
        && machine.appliedIndex() >= neededIndex(stale);
  }

  /** FUTURE_INDEX is only for reads that name an index. */
  private Outcome<Long> notApplied(@Nullable Stale stale, long awaited) {
    if (machine.appliedIndex() < context.state.replayTarget()) {
      return Outcome.refused(NodeState.REPLAYING.refusal());
    }
    if (stale != null) {
      return Outcome.refused(Refusal.futureIndex(awaited, machine.appliedIndex()));
    }
    if (context.state.awaitsCheckpoint()) {
      return Outcome.refused(new Condition(Condition.Kind.CHECKPOINT_WAIT).refusal());
    }
    return Outcome.refused(
        context.lag.isCatchingUpAfterStart()
            ? Refusal.notReady("recovering: applying committed entries")
            : context.lateRefusal());
  }

  /** Refuses all waiting reads because the replica differs, as soon as this may be reported. */
  void onDiverged() {
    for (ReadCall call : all()) {
      refuse(call);
    }
  }

  private void refuse(ReadCall call) {
    Fence reportable = context.state.reportable();
    if (reportable != null) {
      finish(call, Outcome.refused(reportable.refusal()));
    } else {
      // The fence is not durable yet, so the read waits until it is.
      leaveWaiters(call);
      holdBack(call);
    }
  }

  /** Refuses the reads that are {@linkplain ReadRequest#isOptional optional}. */
  public void endOptional() {
    for (ReadCall call : List.copyOf(optional)) {
      finish(call, Outcome.refused(Refusal.notReady("client port is closed")));
    }
  }

  /** Refuses all waiting reads. */
  void endAll(Refusal refusal) {
    for (ReadCall call : all()) {
      finish(call, Outcome.refused(refusal));
    }
  }

  /**
   * Removes all reads from their batches and returns them, with those that wait for an index. The
   * latter stay in their queue.
   */
  private List<ReadCall> all() {
    List<ReadCall> calls = unasked.takeAll();
    for (Asked some : asked.values()) {
      calls.addAll(some.batch.takeAll());
    }
    asked.clear();
    calls.addAll(awaitingCatchUp.takeAll());
    calls.addAll(awaitingIndex);
    return calls;
  }

  private void leaveWaiters(ReadCall call) {
    IndexWaiters.Place place = call.place();
    if (place != null) {
      applied.leave(place);
      awaitingIndex.remove(call);
      call.waitsNowhere();
    }
  }

  private void finish(ReadCall call, Outcome<Long> outcome) {
    if (!call.owner.remove(call)) {
      return;
    }
    optional.remove(call);
    if (call.refreshTimer != null) {
      context.deadlines.cancel(call.refreshTimer);
    }
    leaveWaiters(call);
    call.answer(outcome);
    ReadBatch batch = call.batch();
    if (batch != null) {
      batch.onDone();
    }
  }
}

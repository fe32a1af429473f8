package raftkv.node.requests;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.integrity.HashRing;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.IndexWaiters.Place;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodeState;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.PendingRequest;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.StateHash;
import raftkv.ports.StateMachine;

/** Answers requests for the state hash after an index. Owned by the loop. */
public final class HashQueries {

  private final NodeContext context;
  private final StateMachine machine;
  private final HashRing ring;
  private final IndexWaiters applied;
  private final PendingRequests<HashAnswer, Query> waiting;

  HashQueries(NodeContext context, StateMachine machine, HashRing ring, IndexWaiters applied) {
    this.context = context;
    this.machine = machine;
    this.ring = ring;
    this.applied = applied;
    this.waiting = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
  }

  public void begin(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    long wanted = Math.max(request.index(), context.state.replayTarget());
    if (machine.appliedIndex() >= wanted || context.state.awaitsReadIndex()) {
      answer.accept(now(request));
    } else {
      waiting.admit(new Query(request, wanted, answer), request.deadlineNanos());
    }
  }

  private void onDeadline(Query query) {
    long appliedIndex = machine.appliedIndex();
    Refusal refusal =
        appliedIndex < context.state.replayTarget()
            ? NodeState.REPLAYING.refusal()
            : Refusal.futureIndex(query.place.index(), appliedIndex);
    waiting.finish(query, Outcome.refused(refusal));
  }

  /** Refuses all waiting requests. */
  void endAll(Refusal refusal) {
    waiting.finishAll(Outcome.refused(refusal));
  }

  private Outcome<HashAnswer> now(HashRequest request) {
    Refusal obstacle = context.state.refusal(Use.HASH);
    if (obstacle != null) {
      return Outcome.refused(obstacle);
    }
    long appliedIndex = machine.appliedIndex();
    long index = request.index() == 0 ? appliedIndex : request.index();
    StateHash hash = index == appliedIndex ? machine.hash() : ring.at(index);
    return hash == null
        ? Outcome.refused(Refusal.compacted(ring.oldestIndex(), appliedIndex))
        : Outcome.of(new HashAnswer(index, hash));
  }

  /** A request that waits until its index is applied or its deadline passes. */
  private final class Query extends PendingRequest<HashAnswer> {
    private final Place place;

    Query(HashRequest request, long wanted, Consumer<Outcome<HashAnswer>> answer) {
      super(answer);
      this.place = applied.await(wanted, () -> waiting.finish(this, now(request)));
    }

    @Override
    public void answer(Outcome<HashAnswer> outcome) {
      applied.leave(place);
      super.answer(outcome);
    }
  }
}

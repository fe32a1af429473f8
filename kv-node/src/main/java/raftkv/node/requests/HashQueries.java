package raftkv.node.requests;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.HashAnswer;
import raftkv.node.contract.HashRequest;
import raftkv.node.integrity.HashRing;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.IndexWaiters;
import raftkv.node.turn.IndexWaiters.Place;
import raftkv.node.turn.NodeContext;
import raftkv.ports.Fence;
import raftkv.ports.StateHash;
import raftkv.ports.StateMachine;

/** Answers requests for the state hash after an index. Owned by the loop. */
public final class HashQueries {

  private final NodeContext context;
  private final StateMachine machine;
  private final HashRing ring;
  private final IndexWaiters applied;

  private final Set<Waiting> waiting = new LinkedHashSet<>();

  HashQueries(NodeContext context, StateMachine machine, HashRing ring, IndexWaiters applied) {
    this.context = context;
    this.machine = machine;
    this.ring = ring;
    this.applied = applied;
  }

  public void begin(HashRequest request, Consumer<Outcome<HashAnswer>> answer) {
    long wanted = Math.max(request.index(), context.replayTarget());
    Refusal closed = context.refusal();
    if (closed != null) {
      answer.accept(Outcome.refused(closed));
    } else if (context.awaitsReadIndex()) {
      answer.accept(Outcome.refused(NodeContext.PARTIAL.refusal()));
    } else if (machine.appliedIndex() >= wanted) {
      answer.accept(now(request));
    } else if (context.open()) {
      waiting.add(new Waiting(request, wanted, answer));
    } else {
      answer.accept(Outcome.refused(Refusal.overloaded("pending requests")));
    }
  }

  /** Refuses all waiting requests. */
  void endAll(Refusal refusal) {
    List.copyOf(waiting).forEach(each -> each.settle(Outcome.refused(refusal)));
  }

  private Outcome<HashAnswer> now(HashRequest request) {
    Fence fence = context.reportedFence();
    if (fence != null) {
      return Outcome.refused(fence.refusal());
    }
    if (context.isFenced()) {
      return Outcome.refused(NodeContext.COMPARING.refusal());
    }
    long appliedIndex = machine.appliedIndex();
    long index = request.index() == 0 ? appliedIndex : request.index();
    StateHash hash = index == appliedIndex ? machine.hash() : ring.at(index);
    return hash == null
        ? Outcome.refused(Refusal.compacted(ring.oldestIndex(), appliedIndex))
        : Outcome.of(new HashAnswer(index, hash));
  }

  /** A request that waits until its index is applied or its deadline passes. */
  private final class Waiting {
    private final HashRequest request;
    private final Consumer<Outcome<HashAnswer>> answer;
    private final Place place;
    private final Deadline deadline;

    Waiting(HashRequest request, long wanted, Consumer<Outcome<HashAnswer>> answer) {
      this.request = request;
      this.answer = answer;
      this.place = applied.await(wanted, this::onApplied);
      this.deadline = context.deadlines.at(request.deadlineNanos(), this::onDeadline);
    }

    private void onApplied() {
      settle(now(request));
    }

    private void onDeadline() {
      boolean recovers = machine.appliedIndex() < context.replayTarget();
      settle(
          recovers
              ? Outcome.refused(NodeContext.REPLAYING.refusal())
              : Outcome.refused(Refusal.futureIndex(place.index(), machine.appliedIndex())));
    }

    void settle(Outcome<HashAnswer> outcome) {
      waiting.remove(this);
      applied.leave(place);
      context.deadlines.cancel(deadline);
      context.closed();
      answer.accept(outcome);
    }
  }
}

package raftkv.node.requests;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.TransferRequest;
import raftkv.node.turn.DeadlineQueue.Deadline;
import raftkv.node.turn.NodeContext;
import raftkv.raft.Check;
import raftkv.raft.NodeId;
import raftkv.raft.TransferResult;

/**
 * Transfers leadership when an operator requests it, and waits for the result. Owned by the loop.
 */
public final class LeadershipTransfers {
  private record Waiting(Consumer<Outcome<NodeId>> answer, Deadline deadline) {}

  private final NodeContext context;
  private List<Waiting> waiting = new ArrayList<>();

  LeadershipTransfers(NodeContext context) {
    this.context = context;
  }

  public void begin(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    NodeId target = request.target();
    if (context.self().equals(target) && context.raft.isLeader()) {
      answer.accept(Outcome.of(context.self()));
      return;
    }
    Refusal closed = context.refusal();
    if (closed != null) {
      answer.accept(Outcome.refused(closed));
      return;
    }
    if (!context.open()) {
      answer.accept(Outcome.refused(Refusal.overloaded("pending requests")));
      return;
    }
    TransferResult result = context.raft.transferLeadership(target);
    if (result instanceof TransferResult.Started) {
      await(request, answer);
      return;
    }
    context.closed();
    if (result instanceof TransferResult.NotLeader) {
      answer.accept(Outcome.refused(Refusal.notLeader()));
    } else {
      Check.that(result instanceof TransferResult.NoTarget, "the result is NoTarget");
      answer.accept(Outcome.refused(Refusal.noTarget()));
    }
  }

  private void await(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    Deadline deadline =
        context.deadlines.at(
            request.deadlineNanos(),
            () -> {
              waiting.removeIf(w -> w.answer() == answer);
              context.closed();
              answer.accept(Outcome.refused(Refusal.transferFailed()));
            });
    waiting.add(new Waiting(answer, deadline));
  }

  /** Refuses all waiting requests. */
  void endAll(Refusal refusal) {
    endAll(Outcome.refused(refusal));
  }

  /** Refuses all waiting requests because the target did not take over in time. */
  void onFailed() {
    endAll(Outcome.refused(Refusal.transferFailed()));
  }

  /** Answers the waiting requests when another node leads. */
  void watchLeadership() {
    NodeId leader = context.raft.leader();
    if (!waiting.isEmpty() && leader != null && !leader.equals(context.self())) {
      endAll(Outcome.of(leader));
    }
  }

  private void endAll(Outcome<NodeId> outcome) {
    List<Waiting> ending = waiting;
    waiting = new ArrayList<>();
    for (Waiting each : ending) {
      context.deadlines.cancel(each.deadline());
      context.closed();
      each.answer().accept(outcome);
    }
  }
}

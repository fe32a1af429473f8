package raftkv.node.requests;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.TransferRequest;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.PendingRequest;
import raftkv.node.turn.PendingRequests;
import raftkv.raft.Check;
import raftkv.raft.NodeId;
import raftkv.raft.TransferResult;

/**
 * Transfers leadership when an operator requests it, and waits for the result. Owned by the loop.
 */
public final class LeadershipTransfers {
  private final NodeContext context;
  private final PendingRequests<NodeId, PendingRequest<NodeId>> waiting;

  LeadershipTransfers(NodeContext context) {
    this.context = context;
    this.waiting = new PendingRequests<>(context, context.requestLimit, this::onDeadline);
  }

  public void begin(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    NodeId target = request.target();
    if (context.self().equals(target) && context.raft.isLeader()) {
      answer.accept(Outcome.of(context.self()));
      return;
    }
    PendingRequest<NodeId> call = new PendingRequest<>(answer);
    if (!waiting.admit(call, request.deadlineNanos())) {
      return;
    }
    TransferResult result = context.raft.transferLeadership(target);
    if (result instanceof TransferResult.NotLeader) {
      waiting.finish(call, Outcome.refused(Refusal.notLeader()));
    } else if (result instanceof TransferResult.NoTarget) {
      waiting.finish(call, Outcome.refused(Refusal.noTarget()));
    } else {
      Check.that(result instanceof TransferResult.Started, "the result is Started");
    }
  }

  private void onDeadline(PendingRequest<NodeId> call) {
    waiting.finish(call, Outcome.refused(Refusal.transferFailed()));
  }

  /** Refuses all waiting requests. */
  void endAll(Refusal refusal) {
    waiting.finishAll(Outcome.refused(refusal));
  }

  /** Refuses all waiting requests because the target did not take over in time. */
  void onFailed() {
    endAll(Refusal.transferFailed());
  }

  /** Answers the waiting requests when another node leads. */
  void checkLeadership() {
    NodeId leader = context.raft.leader();
    if (leader != null && !leader.equals(context.self())) {
      waiting.finishAll(Outcome.of(leader));
    }
  }
}

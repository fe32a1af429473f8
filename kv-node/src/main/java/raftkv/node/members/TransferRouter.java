package raftkv.node.members;

import java.util.function.Consumer;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.TransferRequest;
import raftkv.node.requests.LeadershipTransfers;
import raftkv.node.turn.NodeContext;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;

/**
 * Brings a transfer of leadership to the leader, on the path of membership requests. It is sent
 * once, because a second transfer could move leadership back. If the leader certainly did not take
 * it, the caller gets NOT_LEADER. Owned by the loop.
 */
final class TransferRouter {
  private final NodeContext context;
  private final Transport transport;
  private final LeadershipTransfers local;
  private final MemberReport report;

  TransferRouter(
      NodeContext context, Transport transport, LeadershipTransfers local, MemberReport report) {
    this.context = context;
    this.transport = transport;
    this.local = local;
    this.report = report;
  }

  void begin(TransferRequest request, Consumer<Outcome<NodeId>> answer) {
    NodeId leader = context.raft.leader();
    long timeout = request.deadlineNanos() - context.now();
    boolean forwards = request.mayBeForwarded() && timeout > 0 && context.state.refusal() == null;
    if (!forwards || leader == null || context.raft.isLeader()) {
      local.begin(request, answer);
      return;
    }
    Operation transfer = new Operation.Transfer(request.target());
    Bytes message =
        MemberCodec.encode(new MemberCodec.Request(transfer, RequestDeadline.shortened(timeout)));
    transport.forwardMemberRequest(
        leader, message, timeout, reply -> answer.accept(outcomeOf(reply)));
  }

  static Outcome<NodeId> outcomeOf(Outcome<Bytes> reply) {
    if (reply.isRefusedFor(Reason.NOT_READY)) {
      return Outcome.refused(Refusal.notLeader());
    }
    Outcome<MemberResult> outcome = reply.isDone() ? MemberCodec.decodeOutcome(reply.get()) : null;
    if (outcome == null) {
      String text = "the leader did not respond to the transfer: check kv-cli status";
      return Outcome.refused(new Refusal(Reason.OUTCOME_UNKNOWN, Refusal.Fate.UNKNOWN, text));
    }
    Refusal refusal = outcome.refusal();
    if (refusal == null) {
      return Outcome.of(outcome.get().node());
    }
    boolean unreadable = refusal.reason() == MemberRefusals.unreadable().reason();
    return Outcome.refused(unreadable ? Refusal.notLeader() : refusal);
  }

  void onForwarded(TransferRequest request, Consumer<Outcome<MemberResult>> reply) {
    local.begin(
        request,
        outcome ->
            reply.accept(
                outcome.refusal() == null
                    ? Outcome.of(
                        new MemberResult(outcome.get(), true, report.list(context.raft.view())))
                    : Outcome.refused(outcome.refusal())));
  }
}

package raftkv.node.members;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.errors.Refusal.Reason;
import raftkv.node.contract.MemberResult;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.requests.ReadRouter;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodeState.Use;
import raftkv.node.turn.PendingRequests;
import raftkv.ports.Transport;
import raftkv.raft.Bytes;
import raftkv.raft.LogPosition;
import raftkv.raft.NodeId;

/**
 * Brings each membership request to the leader and waits until it is decided; {@link MemberCall}
 * has the diagram. A request whose outcome is unknown is never sent again: another operator may
 * have reverted the change meanwhile. Owned by the loop.
 */
final class MemberRouter {
  /** The limit on open requests. Each has at most two probes in flight. */
  static final int MAX_CALLS = 128;

  /** Joiners retry by themselves, so they must leave capacity for operators. */
  static final int MAX_CALLS_FOR_JOIN = MAX_CALLS / 2;

  private static final String LIMIT_NAME = "membership requests in flight";

  private final NodeContext context;
  private final Transport transport;
  private final ReadRouter reads;
  private final ChangePlanner planner;
  private final MemberReport report;
  private final PendingRequests<MemberResult, MemberCall> calls;
  private final Map<MemberCall, Step.Proposed> proposals = new LinkedHashMap<>();

  MemberRouter(
      NodeContext context,
      Transport transport,
      ReadRouter reads,
      ChangePlanner planner,
      MemberReport report) {
    this.context = context;
    this.transport = transport;
    this.reads = reads;
    this.planner = planner;
    this.report = report;
    this.calls =
        new PendingRequests<>(
            context, new PendingRequests.Limit(LIMIT_NAME, MAX_CALLS), this::onDeadline);
  }

  void begin(MemberCall call) {
    if (call.operation instanceof Operation.Join && calls.size() >= MAX_CALLS_FOR_JOIN) {
      call.answer(Outcome.refused(Refusal.overloaded(LIMIT_NAME)));
    } else if (calls.admit(call, call.deadlineNanos)) {
      call.arrivalNanos = context.now();
      route(call);
    }
  }

  private void route(MemberCall call) {
    Refusal closed = context.state.refusal();
    NodeId leader = context.raft.leader();
    if (closed != null) {
      refuse(call, closed);
    } else if (context.raft.isLeader()) {
      confirmLeadership(call);
    } else if (call.leaderOnly) {
      refuse(call, Refusal.notLeader());
    } else if (leader != null && hasTimeToForward(call)) {
      forward(call, leader);
    } else {
      retry(call);
    }
  }

  private boolean hasTimeToForward(MemberCall call) {
    return call.deadlineNanos - context.now() >= context.config.rerouteNanos();
  }

  private void retry(MemberCall call) {
    after(context.config.rerouteNanos(), call, () -> route(call));
  }

  /** Continues in a later turn, before its Ready is taken. */
  private void after(long delayNanos, MemberCall call, Runnable step) {
    context.deadlines.at(
        context.now() + delayNanos,
        () -> {
          if (!call.isDone()) {
            step.run();
          }
        });
    context.wake();
  }

  // On the leader.

  /** A deposed leader would otherwise report success or refuse by an outdated membership. */
  private void confirmLeadership(MemberCall call) {
    long term = context.raft.term();
    reads.begin(
        new ReadRequest(new ReadRequest.Linearizable(), call.deadlineNanos),
        read -> {
          if (read.refusal() != null) {
            refuse(call, read.refusal());
          } else {
            after(0, call, () -> onConfirmed(call, term));
          }
        });
  }

  private void onConfirmed(MemberCall call, long term) {
    if (!context.raft.isLeader() || context.raft.term() != term) {
      route(call);
      return;
    }
    Step step = planner.next(call);
    switch (step) {
      case Step.Satisfied(var node) -> succeed(call, node, false);
      case Step.Proposed proposed -> {
        call.undecided = true;
        proposals.put(call, proposed);
      }
      case Step.Refused(var refusal) -> refuse(call, refusal);
      case Step.Wait wait -> {
        call.obstacle = wait.obstacle();
        retry(call);
      }
      case Step.NeedsProbes(var addresses) -> probe(call, addresses);
    }
  }

  private void probe(MemberCall call, List<String> addresses) {
    call.obstacle = MemberRefusals.probeTimedOut(addresses);
    for (String address : addresses) {
      transport.probe(
          address,
          found -> {
            call.probes.put(address, found);
            if (call.probes.keySet().containsAll(addresses)) {
              call.obstacle = null;
              after(0, call, () -> route(call));
            }
          });
    }
  }

  /** The entry that is committed at a proposal's index decides it (safety rule 3.1). */
  void onApplied(LogPosition applied) {
    if (proposals.isEmpty()) {
      return;
    }
    for (MemberCall call : List.copyOf(proposals.keySet())) {
      Step.Proposed proposal = proposals.get(call);
      if (proposal != null && proposal.position().index() <= applied.index()) {
        proposals.remove(call);
        onDecided(call, proposal, applied);
      }
    }
  }

  private void onDecided(MemberCall call, Step.Proposed proposal, LogPosition applied) {
    if (proposal.position().index() < applied.index()) {
      refuse(call, call.interrupted(Cause.SNAPSHOT, Refusal.noLeader()));
      return;
    }
    call.undecided = false;
    call.obstacle = null;
    call.committed |= proposal.position().equals(applied);
    if (call.committed && !call.awaitsAdmission()) {
      succeed(call, proposal.node(), true);
    } else {
      retry(call);
    }
  }

  // On other nodes.

  private void forward(MemberCall call, NodeId leader) {
    long timeout = call.deadlineNanos - context.now();
    Bytes request =
        MemberCodec.encode(
            new MemberCodec.Request(call.operation, RequestDeadline.shortened(timeout)));
    call.undecided = true;
    transport.forwardMemberRequest(leader, request, timeout, reply -> onReply(call, reply));
  }

  private void onReply(MemberCall call, Outcome<Bytes> reply) {
    Outcome<MemberResult> outcome = reply.isDone() ? MemberCodec.decodeOutcome(reply.get()) : null;
    if (outcome != null && !isNotTaken(outcome)) {
      finish(call, outcome);
    } else if (outcome != null
        || reply.isRefusedFor(Reason.NOT_READY)
        || call.operation instanceof Operation.ListMembers) {
      Refusal refusal = outcome == null ? null : outcome.refusal();
      call.committed |= refusal != null && refusal.fate() == Refusal.Fate.APPLIED;
      call.undecided = false;
      call.obstacle = null;
      retry(call);
    } else {
      refuse(call, call.interrupted(Cause.LINK_LOST, Refusal.noLeader()));
    }
  }

  /** Whether the other node has let go of the request, and the next leader may serve it. */
  private static boolean isNotTaken(Outcome<MemberResult> outcome) {
    return outcome.isRefusedFor(Reason.NOT_LEADER)
        || outcome.isRefusedFor(Reason.NO_LEADER)
        || outcome.isRefusedFor(Reason.NOT_READY);
  }

  // Outcomes.

  private void onDeadline(MemberCall call) {
    Refusal obstacle = call.obstacle != null ? call.obstacle : context.state.refusal(Use.MEMBERS);
    Refusal refusal = obstacle != null ? obstacle : context.lateRefusal();
    refuse(call, call.interrupted(Cause.DEADLINE, refusal));
  }

  /**
   * Ends this node's own proposals, whose entries it will not see. A forwarded request still gets
   * the leader's reply: it may be the one that has removed this node.
   */
  void onSuspended(Refusal refusal) {
    for (MemberCall call : List.copyOf(proposals.keySet())) {
      refuse(call, call.interrupted(Cause.REMOVED, refusal));
    }
  }

  /** Ends all requests because the process ends. */
  void endAll(Refusal refusal) {
    for (MemberCall call : calls.all()) {
      refuse(call, call.interrupted(Cause.STOPPING, refusal));
    }
  }

  private void succeed(MemberCall call, NodeId node, boolean changed) {
    finish(call, Outcome.of(new MemberResult(node, changed, report.list(context.raft.view()))));
  }

  private void refuse(MemberCall call, Refusal refusal) {
    finish(call, Outcome.refused(refusal));
  }

  private void finish(MemberCall call, Outcome<MemberResult> outcome) {
    proposals.remove(call);
    calls.finish(call, outcome);
  }
}

package raftkv.node.requests;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.errors.Refusal.Cause;
import raftkv.node.requests.WriteCall.State;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.Budget;
import raftkv.ports.StateMachine;
import raftkv.ports.StateMachine.Mark;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.DiskSpace;
import raftkv.raft.LogPosition;
import raftkv.raft.ProposeResult;

/**
 * The leader's part of a {@link WriteRouter}: admits a write, holds it while this node is behind,
 * proposes it, and waits for its entry. Owned by the loop.
 */
final class LeaderWrites {
  private static final String VALUE_BACKLOG = "writes waiting for values";

  private final WriteRouter router;
  private final NodeContext context;
  private final NodePorts ports;
  private final WriteAdmission admission;
  private final HeldWrites held;
  private final PendingProposals pending = new PendingProposals();
  private final ProposedMarks proposedMarks = new ProposedMarks();

  /** Limits the answers to undecided writes that were proposed on this node. */
  private final Budget answers;

  private long ledTerm;

  LeaderWrites(WriteRouter router, NodeContext context, NodePorts ports, WriteAdmission admission) {
    this.router = router;
    this.context = context;
    this.ports = ports;
    this.admission = admission;
    this.held = new HeldWrites(context.config);
    this.answers = Budget.ofBytes(context.config.maxAnswerBytes());
  }

  void propose(WriteCall call) {
    if (call.onlyInTerm != 0 && call.onlyInTerm != context.raft.term()) {
      router.finish(call, Refusal.notLeader());
      return;
    }
    Mark mark = markOf(call);
    if (mark != null && proposedMarks.mayContain(mark)) {
      // Its sender learns the first copy's outcome from the log.
      router.finish(call, call.unknown(Cause.LINK_LOST));
      return;
    }
    StateMachine.Examined command = ports.machine().examine(call.command());
    if (command.level() > ports.machine().level() && !context.raft.hasAppliedFirstEntry()) {
      // The entry that raises the level may be committed, and not applied here yet (safety rule
      // 5.9).
      router.await(call);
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
      router.await(call);
    } else {
      router.finish(call, refusal);
    }
  }

  /** Holds a write until its values are loaded, and all later writes behind it (ADR 60). */
  private boolean waitsForValues(WriteCall call, StateMachine.Examined command) {
    if (call.state() != State.HELD) {
      boolean waits = admission.loadsValues(command, call) || held.anyWaitsForValues();
      if (waits && held.offerForValues(call)) {
        call.becomesHeld(VALUE_BACKLOG);
      } else if (waits) {
        router.finish(call, Refusal.overloaded(VALUE_BACKLOG));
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
    switch (result) {
      case ProposeResult.Accepted(var position) -> {
        call.becomesProposed(answer);
        if (answer > 0) {
          answers.add(answer);
        }
        Mark mark = markOf(call);
        if (mark != null) {
          proposedMarks.add(mark);
        }
        pending.add(position, call);
        ledTerm = position.term();
      }
      case ProposeResult.Overloaded _ -> hold(call, answer, "uncommitted proposals");
      case ProposeResult.DiskFull _ -> refuse(call, admission.shortage());
      case ProposeResult.HandingOver _, ProposeResult.NotLeader _ -> router.await(call);
      case ProposeResult.TooLarge _ ->
          throw new IllegalStateException("a write's size is checked before it is proposed");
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
      router.finish(call, Refusal.overloaded(backlog));
    }
  }

  /** Routes held writes as far as this node has caught up, or no longer leads. */
  void releaseHeld() {
    if (!held.isEmpty() && held.release(router::route)) {
      context.wake();
    }
  }

  /** Ends the writes that this entry decides. */
  void onApplied(LogPosition position, Bytes answer) {
    for (PendingProposals.Decided decided : pending.takeDecided(position)) {
      if (decided.applied()) {
        router.finish(decided.call(), Outcome.of(new Written(position, answer, false)));
      } else if (router.readsOutcomeFromLog(decided.call())) {
        router.sendAgain(decided.call());
      } else {
        router.finish(decided.call(), Refusal.dropped());
      }
    }
    if (!held.isEmpty()) {
      context.wake();
    }
  }

  /**
   * Ends the writes that a snapshot has skipped. Its sessions may contain the answer to one;
   * otherwise the outcome is unknown (safety rule 3.1).
   */
  void onJump(LogPosition position) {
    for (WriteCall call : pending.takeThrough(position.index())) {
      Bytes answer = ports.machine().answerTo(call.command());
      if (answer == null || context.state.isFenced()) {
        router.finish(call, call.unknown(Cause.SNAPSHOT));
      } else {
        router.finish(call, Outcome.of(new Written(position, answer, false)));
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
    long timeoutNanos = 2 * context.raft.longestTimeoutNanos();
    context.deadlines.at(context.now() + timeoutNanos, giveUpOn(pending.calls()));
  }

  private Runnable giveUpOn(List<WriteCall> orphans) {
    return () -> {
      for (WriteCall call : orphans) {
        if (!router.readsOutcomeFromLog(call)) {
          router.finish(call, call.unknown(Cause.LEADERSHIP_LOST));
        }
      }
    };
  }

  List<WriteCall> takeProposed() {
    return pending.takeThrough(Long.MAX_VALUE);
  }

  List<WriteCall> heldCalls() {
    return held.calls();
  }

  /** Frees what a write has taken here. */
  void release(WriteCall call) {
    if (call.state() == State.HELD) {
      held.remove(call);
    }
    int reserved = call.takeAnswerBytes();
    if (reserved > 0) {
      answers.end(reserved);
    }
  }
}

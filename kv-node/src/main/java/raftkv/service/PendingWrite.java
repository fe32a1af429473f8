package raftkv.service;

import java.util.function.Consumer;
import java.util.function.Function;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Written;
import raftkv.raft.Bytes;
import raftkv.raft.Check;
import raftkv.service.activity.Cost;
import raftkv.service.auth.AuthRefusals;
import raftkv.service.auth.Credentials;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.KvCommand;
import raftkv.state.model.Rejection;
import raftkv.state.model.RequestIdentity;
import raftkv.state.model.Txn;

/**
 * A write on its way: reserve memory, wait for its turn, propose, wait for the local apply if asked
 * to, respond. The result of a transaction with a ticket may come from this node's own apply.
 *
 * <p>It holds its command only in encoded form, which is a fraction of the decoded one (ADR 87).
 */
record PendingWrite<A>(
    ReadScheduler scheduler,
    KvStateMachine machine,
    WriteRequest request,
    KvService.Acknowledge acknowledge,
    long ticket,
    Exchange<A> exchange,
    Function<KvAnswer, Draft<A>> response) {

  /** Starts the write. The command saves decoding it, and is not retained. */
  void start(KvCommand command, WriteWindow window) {
    if (!exchange.responder.admit()) {
      turnAway(Refusal.shed());
      return;
    }
    long expectedBytes =
        Math.min(machine.expectedResultBytes(command), exchange.limits.maxResponseBytes());
    if (exchange.reserve(expectedBytes, () -> submitUnlessLate(window))) {
      window.submit(this, command);
    }
  }

  private void submitUnlessLate(WriteWindow window) {
    if (scheduler.requests.nowNanos() - request.deadlineNanos() >= 0) {
      turnAway(Refusal.overloaded("memory for unread responses"));
    } else {
      window.submit(this, decode());
    }
  }

  /** Refuses a write that the node has not seen, unless it is a retry whose answer is stored. */
  void turnAway(Refusal refusal) {
    Bytes first = request.identified() ? machine.answerTo(request.command()) : null;
    if (first == null) {
      exchange.refuse(refusal);
      return;
    }
    if (exchange.responder.credentials().auditsWrites()) {
      exchange.audit = exchange.responder.credentials().auditOf(decode(), machine);
    }
    // Only the node knows whether its state may be read. It does not get time to wait for that.
    scheduler.requests.read(
        new ReadRequest(new ReadRequest.Stale(0, 0), scheduler.requests.nowNanos()),
        readable ->
            exchange.run(
                readable.isDone()
                    ? () -> onAnswer(first, readable.get(), false)
                    : () -> exchange.refuse(refusal)));
  }

  KvCommand decode() {
    return CommandCodec.decode(request.command());
  }

  /** What the write would cost in the present state. */
  long cost(KvCommand command) {
    return Cost.expected(command, request.command().length(), machine);
  }

  /** Called once, just before the write is proposed. */
  Consumer<Outcome<Written>> outcomeHandler(KvCommand command) {
    exchange.touch(Cost.keysOf(command, machine));
    if (exchange.responder.credentials().auditsWrites()) {
      exchange.audit = exchange.responder.credentials().auditOf(command, machine);
    }
    Consumer<Outcome<Written>> handler =
        ticket == Txn.NO_TICKET ? this::onOutcome : new ResultClaim<>(this)::onOutcome;
    if (!(command instanceof Txn) || !machine.isAuthEnabled()) {
      return handler;
    }
    return outcome -> {
      exchange.run(() -> exchange.responder.credentials().auditDeletions((Txn) decode(), outcome));
      handler.accept(outcome);
    };
  }

  void onOutcome(Outcome<Written> outcome) {
    Refusal refusal = outcome.refusal();
    exchange.run(refusal == null ? () -> onWritten(outcome.get()) : () -> onRefusal(refusal));
  }

  private void onRefusal(Refusal refusal) {
    if (exchange.audit != null) {
      exchange.audit.refused(refusal.fate());
    }
    exchange.refuse(audited(denialInsteadOf(refusal)));
  }

  /** These refusals precede the check at apply. A caller without rights must not learn of them. */
  private Refusal denialInsteadOf(Refusal refusal) {
    Refusal.Reason reason = refusal.reason();
    boolean precedesCheck =
        reason == Refusal.Reason.STORE_FULL
            || reason == Refusal.Reason.TOO_MANY_LEASES
            || reason == Refusal.Reason.DISK_FULL
            || reason == Refusal.Reason.VALUE_DAMAGED;
    Refusal denial =
        precedesCheck && refusal.fate() == Refusal.Fate.NOT_APPLIED && machine.isAuthEnabled()
            ? machine.denialOf(request.command())
            : null;
    return denial == null ? refusal : denial;
  }

  private Refusal audited(Refusal refusal) {
    Credentials caller = exchange.responder.credentials();
    if (AuthRefusals.lacksCredentials(refusal) && !caller.principal(machine).isAnonymous()) {
      // This node lagged so far that it did not know yet that callers need a token.
      return Refusal.notReady("catching up").withFate(refusal.fate());
    }
    caller.audit(refusal);
    return refusal;
  }

  private void onWritten(Written written) {
    onAnswer(written.answer(), written.position().index(), written.otherCopyUndecided());
  }

  private void onAnswer(Bytes encoded, long index, boolean otherCopyUndecided) {
    KvAnswer answer = AnswerCodec.decode(encoded);
    if (exchange.audit != null) {
      exchange.audit.answered(answer, otherCopyUndecided);
    }
    if (answer instanceof KvAnswer.AnswerForgotten forgotten) {
      exchange.reject(audited(refusalOf(forgotten)));
      return;
    }
    if (answer instanceof KvAnswer.Refused refused) {
      exchange.reject(audited(refused.refusal(otherCopyUndecided)));
      return;
    }
    exchange.touch(Cost.keysOf(answer));
    if (acknowledge == KvService.Acknowledge.COMMITTED || machine.appliedIndex() >= index) {
      respond(response.apply(answer));
    } else {
      // If the read fails, the write still happened.
      scheduler.requests.read(
          KvService.applied(index, request.deadlineNanos()).asOptional(),
          outcome -> exchange.run(() -> respond(response.apply(answer))));
    }
  }

  private Refusal refusalOf(KvAnswer.AnswerForgotten forgotten) {
    RequestIdentity identity = Check.present(decode().identity(), "a duplicate has an identity");
    try {
      return machine
          .succeeded(identity, forgotten.index(), exchange.responder.credentials().rights(machine))
          .map(forgotten::refusalKnowing)
          .orElseGet(forgotten::refusal);
    } catch (Rejection unknownCaller) {
      return forgotten.refusal();
    }
  }

  /** The result may be larger than expected. */
  private void respond(Draft<A> draft) {
    A message = draft.response().get();
    long bytes = exchange.responder.sizeOf(message);
    if (exchange.overdraw(bytes)) {
      exchange.succeed(message, bytes);
    } else {
      dropResult();
    }
  }

  /** Tells the client what it would conclude from a lost connection, which every client handles. */
  void dropResult() {
    exchange.refuse(Refusal.unknown(Refusal.Cause.RESPONSE_DROPPED, request.identified()));
  }
}

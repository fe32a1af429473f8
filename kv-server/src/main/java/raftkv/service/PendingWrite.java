package raftkv.service;

import java.util.function.Function;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvAnswer;
import raftkv.state.model.Txn;

/**
 * A write on its way: reserve memory, propose, wait for the local apply if asked to, respond. The
 * result of a transaction with a ticket may come from this node's own apply.
 */
record PendingWrite<A>(
    ReadScheduler scheduler,
    KvStateMachine machine,
    WriteRequest request,
    KvService.Acknowledge acknowledge,
    long ticket,
    Exchange<A> exchange,
    Function<KvAnswer, Draft<A>> response) {

  void start(long expectedBytes) {
    if (exchange.reserve(expectedBytes, this::proposeUnlessLate)) {
      propose();
    }
  }

  private void proposeUnlessLate() {
    if (scheduler.requests.nowNanos() - request.deadlineNanos() >= 0) {
      exchange.responder.refuse(Refusal.overloaded("responses that clients have not read"));
    } else {
      propose();
    }
  }

  private void propose() {
    scheduler.requests.write(
        request, ticket == Txn.NO_TICKET ? this::onOutcome : new ResultClaim<>(this)::onOutcome);
  }

  void onOutcome(Outcome<Written> outcome) {
    exchange.proceed(outcome, () -> onWritten(outcome.get()));
  }

  private void onWritten(Written written) {
    KvAnswer answer = AnswerCodec.decode(written.answer());
    if (answer instanceof KvAnswer.Refused refused) {
      exchange.responder.refuse(refused.refusal(written.otherCopyUndecided()));
      return;
    }
    if (acknowledge == KvService.Acknowledge.COMMITTED
        || machine.appliedIndex() >= written.position().index()) {
      respond(response.apply(answer));
    } else {
      // A read fetches the leader's commit index at once. If it fails, the write still happened.
      scheduler.requests.read(
          KvService.linearizable(request.deadlineNanos()),
          outcome -> exchange.run(() -> respond(response.apply(answer))));
    }
  }

  /** The result may be larger than expected. */
  private void respond(Draft<A> draft) {
    A message = draft.response().get();
    long bytes = exchange.responder.sizeOf(message);
    if (exchange.overdraw(bytes)) {
      exchange.responder.succeed(message);
    } else {
      dropResult();
    }
  }

  /** Tells the client what it would conclude from a lost connection, which every client handles. */
  void dropResult() {
    exchange.responder.refuse(
        Refusal.unknown(Refusal.Cause.RESPONSE_DROPPED, request.identified()));
  }
}

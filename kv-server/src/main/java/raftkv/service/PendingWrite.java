package raftkv.service;

import java.util.function.Function;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Refusal;
import raftkv.ports.Written;
import raftkv.state.KvStateMachine;
import raftkv.state.model.AnswerCodec;
import raftkv.state.model.KvAnswer;

/** A write on its way: reserve memory, propose, wait for the local apply if asked to, respond. */
record PendingWrite<A>(
    Requests requests,
    KvStateMachine machine,
    WriteRequest request,
    KvService.Acknowledge acknowledge,
    Exchange<A> exchange,
    Function<KvAnswer, A> response) {

  void start(long expectedBytes) {
    if (exchange.reserve(expectedBytes, this::proposeUnlessLate)) {
      propose();
    }
  }

  private void proposeUnlessLate() {
    if (requests.nowNanos() - request.deadlineNanos() >= 0) {
      exchange.responder.refuse(Refusal.overloaded("responses that clients have not read"));
    } else {
      propose();
    }
  }

  private void propose() {
    requests.write(request, outcome -> exchange.proceed(outcome, () -> onWritten(outcome.get())));
  }

  private void onWritten(Written written) {
    KvAnswer answer = AnswerCodec.decode(written.answer());
    if (answer instanceof KvAnswer.Refused refused) {
      exchange.responder.refuse(refused.refusal(written.otherCopyUndecided()));
      return;
    }

    if (acknowledge == KvService.Acknowledge.COMMITTED
        || machine.appliedIndex() >= written.position().index()) {
      respond(answer);
    } else {
      // A read fetches the leader's commit index at once. If it fails, the write still happened.
      requests.read(
          KvService.linearizable(request.deadlineNanos()),
          outcome -> exchange.run(() -> respond(answer)));
    }
  }

  /**
   * The result may be larger than expected. If it does not fit, the client is told what it would
   * conclude from a lost connection, which every client handles.
   */
  private void respond(KvAnswer result) {
    Responder<A> responder = exchange.responder;
    A message = response.apply(result);
    if (exchange.overdraw(responder.sizeOf(message))) {
      responder.succeed(message);
    } else {
      responder.refuse(Refusal.unknown(Refusal.Cause.RESPONSE_DROPPED, request.identified()));
    }
  }
}

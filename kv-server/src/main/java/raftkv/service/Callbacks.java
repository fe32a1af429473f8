package raftkv.service;

import java.util.function.Consumer;
import raftkv.ports.Refusal;

/** The responder of a request that is one step of a longer call. */
public record Callbacks<A>(
    Consumer<A> onSuccess, Consumer<Refusal> onRefusal, Consumer<RuntimeException> onFailure)
    implements Responder<A> {
  @Override
  public void succeed(A response) {
    onSuccess.accept(response);
  }

  @Override
  public void refuse(Refusal refusal) {
    onRefusal.accept(refusal);
  }

  @Override
  public void fail(RuntimeException failure) {
    onFailure.accept(failure);
  }
}

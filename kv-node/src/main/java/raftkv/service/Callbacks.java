package raftkv.service;

import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import raftkv.errors.Refusal;
import raftkv.service.auth.Credentials;

/**
 * The responder of a request that is one step of a longer call.
 *
 * @param abandoned see {@link Responder#isAbandoned}
 */
public record Callbacks<A>(
    Credentials credentials,
    Consumer<A> onSuccess,
    Consumer<Refusal> onRefusal,
    Consumer<RuntimeException> onFailure,
    BooleanSupplier abandoned)
    implements Responder<A> {
  /** The responder of a step that goes on even if its caller has gone. */
  public Callbacks(
      Credentials credentials,
      Consumer<A> onSuccess,
      Consumer<Refusal> onRefusal,
      Consumer<RuntimeException> onFailure) {
    this(credentials, onSuccess, onRefusal, onFailure, () -> false);
  }

  /** The responder of a step that has no caller. */
  public Callbacks(
      Consumer<A> onSuccess, Consumer<Refusal> onRefusal, Consumer<RuntimeException> onFailure) {
    this(Credentials.NONE, onSuccess, onRefusal, onFailure);
  }

  @Override
  public boolean isAbandoned() {
    return abandoned.getAsBoolean();
  }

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

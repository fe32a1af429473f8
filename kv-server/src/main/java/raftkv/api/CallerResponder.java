package raftkv.api;

import io.grpc.StatusRuntimeException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.ports.Worker;
import raftkv.service.Allowance;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;

/**
 * Passes the service's outcome to a caller, with errors in the words of the caller's API.
 *
 * @param refusals translates a refusal
 */
public record CallerResponder<A>(
    Caller<A> caller, Function<Refusal, StatusRuntimeException> refusals, Errors errors)
    implements Responder<A> {
  @Override
  public void refuse(Refusal refusal) {
    caller.fail(refusals.apply(refusal));
  }

  @Override
  public void fail(RuntimeException failure) {
    caller.fail(errors.ofFailure(failure));
  }

  @Override
  public void succeed(A response) {
    caller.succeed(response);
  }

  @Override
  public void succeedOn(Worker worker, A response, Runnable done) {
    caller.succeedOn(worker, response, done);
  }

  @Override
  public Credentials credentials() {
    return caller.credentials();
  }

  @Override
  public long sizeOf(A response) {
    return caller.sizeOf(response);
  }

  @Override
  public long requestBytes() {
    return caller.requestBytes();
  }

  @Override
  public @Nullable Allowance allowance() {
    return caller.allowance();
  }
}

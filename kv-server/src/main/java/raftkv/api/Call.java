package raftkv.api;

import com.google.protobuf.MessageLite;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.Worker;
import raftkv.service.Allowance;
import raftkv.service.Responder;
import raftkv.service.auth.Credentials;
import raftkv.state.model.KeyRange;
import raftkv.state.model.RequestIdentity;

/**
 * The responder of a client's request, on a unary call or a pipeline. It reports refusals and
 * failures as the errors of the client's API. Owned by the loop.
 */
public abstract class Call<T> implements Responder<T> {
  private final Errors errors;
  private final GuardedCall<?, ?> guarded;
  private Function<Refusal, StatusRuntimeException> refusals;
  private boolean tracksAttempts;

  /**
   * Creates the call.
   *
   * @param refusals translates a refusal
   */
  protected Call(
      Errors errors,
      Function<Refusal, StatusRuntimeException> refusals,
      GuardedCall<?, ?> guarded) {
    this.errors = errors;
    this.refusals = refusals;
    this.guarded = guarded;
  }

  /**
   * Creates a unary call, inside its handler. It gets exactly one response, even if the client has
   * gone.
   *
   * @param request null if it is always small. Only its size is retained
   * @param size returns the serialized size of a response
   */
  public static <T> Call<T> unary(
      Errors errors,
      Function<Refusal, StatusRuntimeException> refusals,
      @Nullable MessageLite request,
      StreamObserver<T> observer,
      ToLongFunction<T> size) {
    // Without a handler, responding to a cancelled call throws.
    ((ServerCallStreamObserver<T>) observer).setOnCancelHandler(() -> {});
    int requestBytes = request == null ? 0 : request.getSerializedSize();
    return new Unary<>(errors, refusals, GuardedCall.current(), requestBytes, observer, size);
  }

  /** Returns the deadline of the call whose handler is running. */
  public static long answerBy(long nowNanos) {
    OptionalLong remaining = GuardedCall.current().remainingNanos();
    return remaining.isEmpty()
        ? nowNanos + RequestDeadline.DEFAULT_NANOS
        : RequestDeadline.answerBy(nowNanos, remaining.getAsLong());
  }

  /** Changes the translation of refusals, for example once the request turns out to be a write. */
  public final Call<T> refusingWith(Function<Refusal, StatusRuntimeException> translation) {
    refusals = translation;
    return this;
  }

  /** Records what the request's field {@code tracks_attempts} declares. */
  public final void setTracksAttempts(boolean declared) {
    tracksAttempts = declared;
  }

  @Override
  public final boolean tracksAttempts(RequestIdentity identity) {
    return tracksAttempts;
  }

  /**
   * Runs a step of the request, and fails the call if it throws. A bug must not stop the node: the
   * client would repeat its request at the next one.
   */
  public final void run(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException thrown) {
      fail(thrown);
    }
  }

  /** Responds if there is memory for the response now, and refuses otherwise. */
  public final void succeedAtOnce(T response) {
    if (allowance().tryOverdraw(sizeOf(response))) {
      succeed(response);
    } else {
      refuse(Refusal.overloaded("memory for responses"));
    }
  }

  /** Returns a callback that responds with the result of a request, or with its refusal. */
  public final <R> Consumer<Outcome<R>> responding(Function<R, T> response) {
    return outcome ->
        run(() -> {
          Refusal refusal = outcome.refusal();
          if (refusal == null) {
            succeed(response.apply(outcome.get()));
          } else {
            refuse(refusal);
          }
        });
  }

  @Override
  public final void refuse(Refusal refusal) {
    refuse(refusal, null);
  }

  @Override
  public final void refuse(Refusal refusal, @Nullable KeyRange keys) {
    errors.log().refused(guarded, refusal, keys, requestBytes());
    sendRefusal(refusal, refusals);
  }

  /** Responds with the translation of a refusal. */
  protected void sendRefusal(
      Refusal refusal, Function<Refusal, StatusRuntimeException> translation) {
    sendError(translation.apply(refusal));
  }

  @Override
  public final void fail(RuntimeException failure) {
    if (failure instanceof ContinuationException continuation) {
      run(continuation.next);
    } else {
      StatusRuntimeException error = errors.ofFailure(failure);
      errors.log().refused(guarded, error, requestBytes());
      sendError(error);
    }
  }

  @Override
  public final Credentials credentials() {
    return guarded.credentials();
  }

  /** The call or pipeline that carries this request. */
  public final GuardedCall<?, ?> guarded() {
    return guarded;
  }

  @Override
  public abstract boolean isAbandoned();

  @Override
  public abstract Allowance allowance();

  /** Responds with an error. Must not throw. */
  protected abstract void sendError(StatusRuntimeException error);

  /** Ends a step of the request layer without a response, because the call goes on another way. */
  public static final class ContinuationException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final transient Runnable next;

    /** Creates the signal, on any thread. {@code next} runs on the loop. */
    public ContinuationException(Runnable next) {
      super(null, null, false, false);
      this.next = next;
    }
  }

  private static final class Unary<T> extends Call<T> {
    private final int requestBytes;
    private final StreamObserver<T> observer;
    private final ToLongFunction<T> size;
    private @Nullable Boolean isAdmitted;
    private boolean responded;

    Unary(
        Errors errors,
        Function<Refusal, StatusRuntimeException> refusals,
        GuardedCall<?, ?> guarded,
        int requestBytes,
        StreamObserver<T> observer,
        ToLongFunction<T> size) {
      super(errors, refusals, guarded);
      this.requestBytes = requestBytes;
      this.observer = observer;
      this.size = size;
    }

    @Override
    public long queuedNanos() {
      return guarded().queuedNanos();
    }

    /** Decided at the first read or write, so a status call cannot prolong the shedding. */
    @Override
    public boolean admit() {
      if (isAdmitted == null) {
        isAdmitted = guarded().admitRequest();
      }
      return isAdmitted;
    }

    @Override
    public void succeed(T response) {
      if (!responded) {
        responded = true;
        observer.onNext(response);
        observer.onCompleted();
      }
    }

    @Override
    public void succeedOn(Worker worker, T response, Runnable done) {
      responded = true;
      guarded()
          .sendOn(
              worker,
              () -> observer.onNext(response),
              () -> {
                observer.onCompleted();
                done.run();
              });
    }

    @Override
    protected void sendError(StatusRuntimeException error) {
      if (!responded) {
        responded = true;
        observer.onError(error);
      }
    }

    @Override
    public boolean isAbandoned() {
      return guarded().isAbandoned();
    }

    @Override
    public long sizeOf(T response) {
      return size.applyAsLong(response);
    }

    @Override
    public long requestBytes() {
      return requestBytes;
    }

    @Override
    public Allowance allowance() {
      return guarded().allowance();
    }
  }
}

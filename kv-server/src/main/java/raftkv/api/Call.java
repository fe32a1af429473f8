package raftkv.api;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.RequestDeadline;
import raftkv.ports.Worker;
import raftkv.service.Allowance;
import raftkv.service.auth.Credentials;

/** One unary call. It gets exactly one response, even if the client has gone. Owned by the loop. */
public final class Call<T> implements Caller<T> {
  private final StreamObserver<T> observer;
  private final ToLongFunction<T> size;
  private final @Nullable MessageLite request;
  private final GuardedCall<?, ?> guarded = GuardedCall.current();
  private final Credentials credentials = guarded.credentials();
  private boolean responded;

  /**
   * Creates the call, inside its handler.
   *
   * @param request null if it is always small
   * @param size returns the serialized size of a response
   */
  public Call(@Nullable MessageLite request, StreamObserver<T> observer, ToLongFunction<T> size) {
    this.request = request;
    this.observer = observer;
    this.size = size;
    // Without a handler, responding to a cancelled call throws.
    ((ServerCallStreamObserver<T>) observer).setOnCancelHandler(() -> {});
  }

  /** Creates a call whose response is a protobuf message. */
  public static <T extends MessageLite> Call<T> of(
      @Nullable MessageLite request, StreamObserver<T> observer) {
    return new Call<>(request, observer, MessageLite::getSerializedSize);
  }

  /** Returns the deadline of the call whose handler is running. */
  public static long answerBy(long nowNanos) {
    Deadline deadline = Context.current().getDeadline();
    return deadline == null
        ? nowNanos + RequestDeadline.DEFAULT_NANOS
        : RequestDeadline.answerBy(nowNanos, deadline.timeRemaining(TimeUnit.NANOSECONDS));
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
    guarded.sendOn(
        worker,
        () -> observer.onNext(response),
        () -> {
          observer.onCompleted();
          done.run();
        });
  }

  @Override
  public void fail(StatusRuntimeException status) {
    if (!responded) {
      responded = true;
      observer.onError(status);
    }
  }

  @Override
  public Credentials credentials() {
    return credentials;
  }

  @Override
  public long sizeOf(T response) {
    return size.applyAsLong(response);
  }

  @Override
  public long requestBytes() {
    return request == null ? 0 : request.getSerializedSize();
  }

  @Override
  public Allowance allowance() {
    return guarded.allowance();
  }
}

package raftkv.bench.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import raftkv.bench.target.Target;

/** Unary gRPC calls with deadlines. */
public final class Unary {
  private static final long TIMEOUT_SECONDS = 10;

  private Unary() {}

  /** Starts a call. The answer is converted on the connection's thread. */
  static <Q, A> void call(
      ManagedChannel channel,
      MethodDescriptor<Q, A> method,
      Q question,
      Function<A, byte @Nullable []> value,
      Target.Ending ending) {
    ClientCall<Q, A> call = channel.newCall(method, options());
    ClientCalls.asyncUnaryCall(call, question, new Answer<>(value, ending));
  }

  /** Starts a call. The future completes on the connection's thread. */
  public static <Q, R> CompletableFuture<R> send(
      Channel channel, MethodDescriptor<Q, R> method, Q request, long timeoutSeconds) {
    CompletableFuture<R> response = new CompletableFuture<>();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutSeconds, TimeUnit.SECONDS);
    ClientCalls.asyncUnaryCall(
        channel.newCall(method, options),
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(R value) {
            response.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            response.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return response;
  }

  /** Makes a call and waits for its answer. */
  static <Q, A> A ask(ManagedChannel channel, MethodDescriptor<Q, A> method, Q question) {
    return ClientCalls.blockingUnaryCall(channel, method, options(), question);
  }

  private static CallOptions options() {
    return CallOptions.DEFAULT.withDeadline(Deadline.after(TIMEOUT_SECONDS, TimeUnit.SECONDS));
  }

  private static final class Answer<A> implements StreamObserver<A> {
    private final Function<A, byte @Nullable []> value;
    private final Target.Ending ending;
    private byte @Nullable [] found;

    Answer(Function<A, byte @Nullable []> value, Target.Ending ending) {
      this.value = value;
      this.ending = ending;
    }

    @Override
    public void onNext(A answer) {
      found = value.apply(answer);
    }

    @Override
    public void onError(Throwable thrown) {
      ending.ended(null, Channels.failure(thrown));
    }

    @Override
    public void onCompleted() {
      ending.ended(found, null);
    }
  }
}

package raftkv.bench.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Unary gRPC calls with deadlines. */
public final class Unary {
  private Unary() {}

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
}

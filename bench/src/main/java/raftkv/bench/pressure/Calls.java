package raftkv.bench.pressure;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import raftkv.bench.grpc.Channels;
import raftkv.bench.grpc.Unary;

/** Makes gRPC calls on a connection with its own thread. Thread-safe. */
final class Calls implements AutoCloseable {
  /** Bounds every wait in this package. */
  static final long TIMEOUT_SECONDS = 60;

  private static final int WINDOW_BYTES = 512 * 1024;

  private final Channels channels = new Channels();
  private final Channel channel;

  /** Connects. Every call carries the token, unless that is empty. */
  Calls(String endpoint, String token) {
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), token);
    }
    channel =
        ClientInterceptors.intercept(
            channels.openForLargeResponses(endpoint, WINDOW_BYTES),
            MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  <Q, R> CompletableFuture<R> unary(MethodDescriptor<Q, R> method, Q request) {
    return Unary.send(channel, method, request, TIMEOUT_SECONDS);
  }

  /** Opens a stream that reads all responses and is expected to stay open. */
  <Q, R> ClientCall<Q, R> stream(
      MethodDescriptor<Q, R> method, Consumer<R> onResponse, Consumer<Throwable> onClose) {
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R response) {
            onResponse.accept(response);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            onClose.accept(status.asRuntimeException());
          }
        },
        new Metadata());
    call.request(Integer.MAX_VALUE);
    return call;
  }

  /**
   * Sends a request and reads no response, so the stream's flow-control window fills up.
   *
   * @return completes with the response headers
   */
  <Q, R> CompletableFuture<Metadata> unread(MethodDescriptor<Q, R> method, Q request) {
    CompletableFuture<Metadata> started = new CompletableFuture<>();
    ClientCall<Q, R> call = channel.newCall(method, CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            started.complete(headers);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            started.completeExceptionally(status.asRuntimeException());
          }
        },
        new Metadata());
    call.sendMessage(request);
    if (method.getType().clientSendsOneMessage()) {
      call.halfClose();
    }
    return started.orTimeout(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void close() {
    channels.closeAfterCancellingCalls();
  }
}

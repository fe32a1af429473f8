package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import raftkv.net.inbound.AbortableCall;
import raftkv.proto.etcd.WatchGrpc;
import raftkv.proto.etcd.WatchRequest;
import raftkv.proto.etcd.WatchResponse;

/**
 * The timer that keeps a stream's token alive ends with the stream, however that ends. Otherwise it
 * would hold the call's memory, and the token would never expire.
 */
class StreamTokenTest {
  private static final MethodDescriptor<WatchRequest, WatchResponse> WATCH =
      WatchGrpc.getWatchMethod();

  /** Prints the exceptions of handlers. */
  private static final Logger GRPC_LOG =
      Logger.getLogger("io.grpc.internal.SerializeReentrantCallsDirectExecutor");

  private final ServiceFixture service = new ServiceFixture();
  private final int otherTimers = service.loop.timerCount();
  private final CompletableFuture<Status.Code> ending = new CompletableFuture<>();

  @BeforeEach
  void silenceGrpc() {
    GRPC_LOG.setLevel(Level.OFF);
  }

  @AfterEach
  void close() {
    GRPC_LOG.setLevel(null);
    service.close();
  }

  @Test
  void theClientCancels() {
    openSilentStream(call -> {}).cancel("done", null);

    assertEnded(Status.Code.CANCELLED);
  }

  @Test
  void theHandlerCloses() {
    openSilentStream(call -> call.close(Status.OK, new Metadata())).halfClose();

    assertEnded(Status.Code.OK);
  }

  @Test
  void aGuardAborts() {
    openSilentStream(call -> AbortableCall.of(call).abort(Status.UNAVAILABLE.asRuntimeException()))
        .halfClose();

    assertEnded(Status.Code.UNAVAILABLE);
  }

  @Test
  void theHandlerThrowsLater() {
    openSilentStream(
            call -> {
              throw new IllegalStateException("planted");
            })
        .halfClose();

    assertEnded(Status.Code.UNKNOWN);
  }

  @Test
  void theHandlerThrowsAtItsStart() {
    open((call, headers) -> {
      throw new IllegalStateException("planted");
    });

    assertEnded(Status.Code.UNKNOWN);
  }

  /** Returns a stream whose timer has fired once, and has been set again. */
  private ClientCall<?, ?> openSilentStream(Consumer<ServerCall<?, ?>> onHalfClose) {
    ClientCall<?, ?> stream =
        open((call, headers) ->
            new ServerCall.Listener<>() {
              @Override
              public void onHalfClose() {
                onHalfClose.accept(call);
              }
            });
    service.loop.runTimers();
    assertThat(service.loop.timerCount()).isEqualTo(otherTimers + 1);
    return stream;
  }

  private ClientCall<?, ?> open(ServerCallHandler<WatchRequest, WatchResponse> handler) {
    ServerServiceDefinition watch =
        ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME).addMethod(WATCH, handler).build();
    ClientCall<WatchRequest, WatchResponse> stream =
        service.serveWithAccessGuard(watch).newCall(WATCH, CallOptions.DEFAULT);
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER), "any");
    stream.start(
        new ClientCall.Listener<>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            ending.complete(status.getCode());
          }
        },
        headers);
    return stream;
  }

  private void assertEnded(Status.Code code) {
    assertThat(ending).isCompletedWithValue(code);
    assertThat(service.loop.timerCount()).isEqualTo(otherTimers);
  }
}

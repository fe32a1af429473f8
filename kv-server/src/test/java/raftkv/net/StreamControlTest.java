package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.ports.StreamControl;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.DiagnoseRequest;
import raftkv.proto.kv.v1.DiagnoseResponse;

/** A large unary response over a real socket, which the client does not read at first. */
@Timeout(60)
class StreamControlTest {
  private static final int RESPONSE_BYTES = 3 << 20;

  private final NettyLoop netty = new NettyLoop("kv-test-streams");
  private final UnpooledByteBufAllocator memory = new UnpooledByteBufAllocator(true);
  private final CompletableFuture<StreamControl> stream = new CompletableFuture<>();
  private final CompletableFuture<Void> progress = new CompletableFuture<>();
  private final CompletableFuture<Void> headers = new CompletableFuture<>();
  private final CompletableFuture<Void> cancelled = new CompletableFuture<>();
  private final CompletableFuture<Status> closed = new CompletableFuture<>();
  private Server server;
  private ManagedChannel channel;
  private ClientCall<DiagnoseRequest, DiagnoseResponse> call;

  @BeforeEach
  void startCall() throws Exception {
    Service service = new Service();
    var builder =
        (NettyServerBuilder)
            netty.server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)).get();
    server =
        builder
            .withChildOption(ChannelOption.ALLOCATOR, memory)
            .addService(service)
            .intercept(service)
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .usePlaintext()
            .flowControlWindow(64 << 10)
            .build();
    call = channel.newCall(ClusterServiceGrpc.getDiagnoseMethod(), CallOptions.DEFAULT);
    call.start(new Client(), new Metadata());
    call.sendMessage(DiagnoseRequest.getDefaultInstance());
    call.halfClose();
    headers.get();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    netty.close();
  }

  @Test
  void resetFreesTheResponseAndEndsTheCallOnBothSides() throws Exception {
    assertThat(usedBytes()).isGreaterThan(RESPONSE_BYTES / 2);

    netty.executor().submit(stream.get()::reset).get();

    assertThat(usedBytes()).isLessThan(RESPONSE_BYTES / 10);
    assertThat(cancelled).isDone();
    call.request(1);
    assertThat(closed.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void onlyReadingCountsAsProgress() throws Exception {
    assertThat(progress).isNotDone();

    call.request(1);

    assertThat(closed.get().getCode()).isEqualTo(Status.Code.OK);
    assertThat(progress).isDone();
  }

  private long usedBytes() throws Exception {
    return netty.executor().submit(() -> memory.metric().usedDirectMemory()).get();
  }

  private final class Client extends ClientCall.Listener<DiagnoseResponse> {
    @Override
    public void onHeaders(Metadata received) {
      headers.complete(null);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      closed.complete(status);
    }
  }

  private final class Service extends ClusterServiceGrpc.ClusterServiceImplBase
      implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> started, Metadata metadata, ServerCallHandler<Q, A> next) {
      StreamControl control = netty.connections().startingStream();
      control.onProgress(() -> progress.complete(null));
      stream.complete(control);
      return next.startCall(started, metadata);
    }

    @Override
    public void diagnose(DiagnoseRequest request, StreamObserver<DiagnoseResponse> responses) {
      ((ServerCallStreamObserver<?>) responses).setOnCancelHandler(() -> cancelled.complete(null));
      responses.onNext(
          DiagnoseResponse.newBuilder().putTexts("log", "x".repeat(RESPONSE_BYTES)).build());
      responses.onCompleted();
    }
  }
}

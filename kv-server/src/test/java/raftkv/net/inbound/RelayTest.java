package raftkv.net.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.net.NettyLoop;
import raftkv.net.http.Exchange;
import raftkv.net.http.HttpHandler;
import raftkv.net.http.Request;
import raftkv.ports.ConnectionLimit.CallKind;

/** A unary call on the client port, as its handler on the loop sees it. */
@Timeout(60)
class RelayTest {
  private static final int WINDOW_BYTES = 64 << 10;

  private final NettyLoop netty = new NettyLoop("loop");
  private final BlockingQueue<Handler> handlers = new LinkedBlockingQueue<>();
  private final Logger grpcLog = Logger.getLogger("io.grpc.internal.ServerCallImpl");
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    netty.serveHttp(() -> 0, new NoHttp());
    var method =
        ServerMethodDefinition.create(
            method(MethodType.UNARY), (call, headers) -> new Handler(call));
    var relayed = netty.startIoThreads("io").of(method, CallKind.SHORT, true);
    server =
        netty
            .clientServer(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), new NoHttp())
            .get()
            .addService(ServerServiceDefinition.builder("test").addMethod(relayed).build())
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .usePlaintext()
            .flowControlWindow(WINDOW_BYTES)
            .build();
  }

  @AfterEach
  void close() {
    grpcLog.setFilter(null);
    channel.shutdownNow();
    server.shutdownNow();
    netty.close();
  }

  @Test
  void secondRequestFailsTheCall() throws Exception {
    assertThat(new Client(2).status.get(30, TimeUnit.SECONDS).isOk()).isFalse();
  }

  @Test
  void responseToACancelledCallIsDroppedSilently() throws Exception {
    List<String> logged = new CopyOnWriteArrayList<>();
    grpcLog.setFilter(line -> !logged.add(line.getMessage()));
    Client client = new Client(1);
    client.call.cancel("gone", null);
    client.handler.await("cancelled");

    client.handler.respond(new Response(10, true));
    completeAnotherCall();

    assertThat(logged).isEmpty();
  }

  @Test
  void onlyASelfContainedResponseOfModerateSizeIsSerializedOnAnIoThread() throws Exception {
    assertThat(serializerOf(new Response(100_000, true))).startsWith("io");
    assertThat(serializerOf(new Response(100_000, false))).isEqualTo("loop");
    assertThat(serializerOf(new Response(2_000_000, true))).isEqualTo("loop");
  }

  @Test
  void callWithASmallResponseEndsExactlyOnce() throws Exception {
    Client client = new Client(1);
    client.complete(new Response(10, true));
    completeAnotherCall();

    assertThat(client.handler.events).containsExactly("request", "complete");
  }

  @Test
  void callWithALargeResponseEndsOnlyWhenThatHasLeft() throws Exception {
    Client client = new Client(1);
    client.handler.respond(new Response(4 * WINDOW_BYTES, true));
    completeAnotherCall();
    assertThat(client.handler.events).containsExactly("request");

    client.call.request(1);

    client.handler.await("complete");
  }

  private String serializerOf(Response response) throws Exception {
    new Client(1).complete(response);
    return response.serializer;
  }

  /** Both threads have then run all earlier tasks of the connection. */
  private void completeAnotherCall() throws Exception {
    Client other = new Client(1);
    other.complete(new Response(2_000, true));
    other.handler.await("complete");
  }

  private static MethodDescriptor<InputStream, InputStream> method(MethodType type) {
    MethodDescriptor.Marshaller<InputStream> bytes =
        new MethodDescriptor.Marshaller<>() {
          @Override
          public InputStream stream(InputStream message) {
            return message;
          }

          @Override
          public InputStream parse(InputStream message) {
            return message;
          }
        };
    return MethodDescriptor.newBuilder(bytes, bytes)
        .setFullMethodName("test/Call")
        .setType(type)
        .build();
  }

  private final class Client extends ClientCall.Listener<InputStream> {
    final ClientCall<InputStream, InputStream> call =
        channel.newCall(method(MethodType.BIDI_STREAMING), CallOptions.DEFAULT);
    final Handler handler;
    final CompletableFuture<Status> status = new CompletableFuture<>();

    Client(int requests) throws InterruptedException {
      call.start(this, new Metadata());
      for (int i = 0; i < requests; i++) {
        call.sendMessage(new ByteArrayInputStream(new byte[1]));
      }
      call.halfClose();
      handler = requests == 1 ? handlers.take() : null;
    }

    void complete(Response response) throws Exception {
      call.request(1);
      handler.respond(response);
      assertThat(status.get().getCode()).isEqualTo(Status.Code.OK);
    }

    @Override
    public void onClose(Status end, Metadata trailers) {
      status.complete(end);
    }
  }

  private final class Handler extends ServerCall.Listener<InputStream> {
    final BlockingQueue<String> events = new LinkedBlockingQueue<>();
    private final ServerCall<InputStream, InputStream> call;

    Handler(ServerCall<InputStream, InputStream> call) {
      this.call = call;
      call.request(2);
    }

    void respond(Response response) throws Exception {
      Runnable send =
          () -> {
            call.sendHeaders(new Metadata());
            call.sendMessage(response);
            call.close(Status.OK, new Metadata());
          };
      netty.executor().submit(send).get();
    }

    void await(String event) throws InterruptedException {
      assertThat(List.of(events.take(), events.take())).containsExactly("request", event);
    }

    @Override
    public void onMessage(InputStream request) {
      events.add("request");
      handlers.add(this);
    }

    @Override
    public void onCancel() {
      events.add("cancelled");
    }

    @Override
    public void onComplete() {
      events.add("complete");
    }
  }

  private static final class Response extends ByteArrayInputStream
      implements Drainable, KnownLength, DeferrableResponse {
    private final boolean isSelfContained;
    volatile String serializer = "";

    Response(int bytes, boolean isSelfContained) {
      super(new byte[bytes]);
      this.isSelfContained = isSelfContained;
    }

    @Override
    public boolean isSelfContained() {
      return isSelfContained;
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      serializer = Thread.currentThread().getName();
      return (int) transferTo(target);
    }
  }

  private static final class NoHttp implements HttpHandler {
    @Override
    public void handle(Request request, Exchange exchange) {
      exchange.abort();
    }

    @Override
    public void reject(int status, String reason, Exchange exchange) {
      exchange.abort();
    }
  }
}

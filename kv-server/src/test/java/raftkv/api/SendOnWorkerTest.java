package raftkv.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.ByteStreams;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientStreamTracer;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.identity.ClientConnection;
import raftkv.net.NettyLoop;
import raftkv.ports.StreamControl;
import raftkv.raft.Bytes;
import raftkv.server.runtime.ExecutorEventLoop;

/** A response that a worker serializes, over a real socket. A message is that many zeros. */
@Timeout(60)
class SendOnWorkerTest {
  /** More than gRPC's largest buffer, which it queues only when it is full. */
  private static final int PART_BYTES = 3 << 19;

  private static final int RESPONSE_BYTES = 2 * PART_BYTES + 1;

  @AutoClose private final NettyLoop netty = new NettyLoop("kv-test-worker");
  private final CompletableFuture<Void> firstPartArrived = new CompletableFuture<>();
  private final CompletableFuture<Void> secondPartArrived = new CompletableFuture<>();
  private final AtomicInteger flushes = new AtomicInteger();
  private final MethodDescriptor<Integer, Integer> method =
      MethodDescriptor.newBuilder(new Zeros(), new Zeros())
          .setType(MethodDescriptor.MethodType.UNARY)
          .setFullMethodName("test/List")
          .build();

  @Test
  void flushesUntilTheResponseIsSerialized() throws Exception {
    var service =
        ServerServiceDefinition.builder("test").addMethod(method, (call, headers) -> respond(call));
    var address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    var builder = netty.server(address).get().addTransportFilter(new WithoutBudget());
    Server server = builder.addService(service.build()).build().start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
    try {
      CallOptions options =
          CallOptions.DEFAULT
              .withStreamTracerFactory(new Arrivals())
              .withDeadlineAfter(40, TimeUnit.SECONDS);

      assertThat(ClientCalls.blockingUnaryCall(channel, method, options, 0))
          .isEqualTo(RESPONSE_BYTES);
      int total = flushesAfterDueTimers();
      assertThat(flushesAfterDueTimers()).isEqualTo(total);
    } finally {
      firstPartArrived.cancel(false);
      secondPartArrived.cancel(false);
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  /** Timers run in the order of their deadlines, so a pending flush runs before this one. */
  private int flushesAfterDueTimers() throws Exception {
    return netty.executor().schedule(flushes::get, 10, TimeUnit.MILLISECONDS).get();
  }

  private ServerCall.Listener<Integer> respond(ServerCall<Integer, Integer> started) {
    var loop =
        new ExecutorEventLoop(
            netty.executor(), (thread, failure) -> firstPartArrived.completeExceptionally(failure));
    var control =
        new Counted(Objects.requireNonNull(netty.connections().startingStream()), flushes);
    var call = new GuardedCall<>(started, method, control, loop, new Shedding(loop::nowNanos));
    call.request(1);
    return new ServerCall.Listener<>() {
      @Override
      public void onHalfClose() {
        call.sendHeaders(new Metadata());
        call.sendOn(
            task -> new Thread(task).start(),
            () -> call.sendMessage(RESPONSE_BYTES),
            () -> call.close(Status.OK, new Metadata()));
      }
    };
  }

  /** The call reserves no memory, so its connection needs no shares. */
  private static final class WithoutBudget extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes transport) {
      var connection = new GuardedCall.Connection(new ClientConnection(null, 0), null, null, null);
      return transport.toBuilder().set(GuardedCall.CONNECTION, connection).build();
    }
  }

  private record Counted(StreamControl stream, AtomicInteger flushes) implements StreamControl {
    @Override
    public void onProgress(Runnable action) {
      stream.onProgress(action);
    }

    @Override
    public void onOversizedRequest(Consumer<String> action) {
      stream.onOversizedRequest(action);
    }

    @Override
    public void flush() {
      flushes.incrementAndGet();
      stream.flush();
    }

    @Override
    public void write(Bytes part, Runnable written) {
      stream.write(part, written);
    }

    @Override
    public void reset() {
      stream.reset();
    }
  }

  private final class Zeros implements MethodDescriptor.Marshaller<Integer> {
    @Override
    public InputStream stream(Integer bytes) {
      return new HeldBack(bytes);
    }

    @Override
    public Integer parse(InputStream stream) {
      try {
        return (int) ByteStreams.exhaust(stream);
      } catch (IOException failure) {
        throw new UncheckedIOException(failure);
      }
    }
  }

  /** After each part, waits until the client has received some of it. */
  private final class HeldBack extends ByteArrayInputStream implements KnownLength, Drainable {
    HeldBack(int bytes) {
      super(new byte[bytes]);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      if (count > 0) {
        target.write(buf, 0, PART_BYTES);
        firstPartArrived.join();
        target.write(buf, PART_BYTES, PART_BYTES);
        secondPartArrived.join();
        target.write(0);
      }
      return count;
    }
  }

  private final class Arrivals extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        private final AtomicLong received = new AtomicLong();

        @Override
        public void inboundWireSize(long bytes) {
          firstPartArrived.complete(null);
          if (received.addAndGet(bytes) > PART_BYTES) {
            secondPartArrived.complete(null);
          }
        }
      };
    }
  }
}

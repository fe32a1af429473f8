package raftkv.client;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.address.NodeResolver;
import raftkv.client.session.CopyFailure;

/**
 * One connection of an {@link Endpoint}, made at the first call, and again at the first call after
 * it was closed. gRPC sends nothing again by itself: its retries are off, the transparent ones too.
 */
final class NodeChannel {
  private static final int CONNECT_TIMEOUT_MILLIS = 1_000;
  private static final int MAX_MESSAGE_BYTES = 4 * 1024 * 1024;

  /** The list of leases has no pages. It takes up to 13 bytes for each of 1,048,576 leases. */
  private static final int MAX_LEASE_LIST_BYTES = 16 * 1024 * 1024;

  private static final String LEASE_LIST = "etcdserverpb.Lease/LeaseLeases";

  /**
   * A connection that is dead without a sign is closed after these two times together, which ends
   * the calls that cannot move, such as a backup. gRPC rounds anything below 10 s up to 10 s;
   * servers allow a ping every 5 s.
   */
  private static final int KEEPALIVE_SECONDS = 10;

  private static final int KEEPALIVE_TIMEOUT_SECONDS = 3;

  /** However many requests are retried, a failed attempt to connect is repeated no sooner. */
  private static final long RECONNECT_NANOS = 50_000_000L;

  private final String name;
  private final ClientLoop loop;
  private final HandshakeMonitor handshakes;
  private final ManagedChannel channel;
  private @Nullable Pipeline pipeline;
  private long receivedBytes;
  private long reconnectNanos;

  /**
   * A connection that is made later.
   *
   * @param tls null for a connection without it
   * @param serverName the name that the node's certificate must have; null for the address's host
   * @param last the records of the host to try last
   * @param dialed told of each record that is tried, on the loop
   */
  NodeChannel(
      Address address,
      ClientLoop loop,
      @Nullable ClientTls tls,
      @Nullable String serverName,
      List<InetAddress> last,
      Consumer<InetAddress> dialed) {
    reconnectNanos = loop.nowNanos();
    name = address.toString();
    this.loop = loop;
    this.handshakes = new HandshakeMonitor(tls);
    NettyChannelBuilder builder =
        NodeResolver.channelTo(
            new NodeAddress(address.host(), address.port()), last, NettyChannelBuilder::forTarget);
    if (serverName != null) {
      builder.overrideAuthority(new NodeAddress(serverName, address.port()).toString());
    }
    channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls.context()))
            .directExecutor()
            .disableRetry()
            .eventLoopGroup(loop.group())
            .channelFactory(() -> newSocket(dialed))
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .build();
  }

  private Channel newSocket(Consumer<InetAddress> dialed) {
    Channel socket = handshakes.newChannel();
    socket.pipeline().addFirst(new Traffic(dialed));
    return socket;
  }

  /** All bytes that have arrived so far. On the loop. */
  long receivedBytes() {
    return receivedBytes;
  }

  /** Sends one message, once. Never throws. */
  <Q, A> void call(
      MethodDescriptor<Q, A> method,
      Q message,
      Token token,
      long timeoutNanos,
      ResponseCallback<A> callback) {
    ConnectionTracer tracer = new ConnectionTracer(callback::onSent);
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
    if (method.getFullMethodName().equals(LEASE_LIST)) {
      options = options.withMaxInboundMessageSize(MAX_LEASE_LIST_BYTES);
    }
    ClientCall<Q, A> call = newCall(method, options, tracer);
    call.start(new Listener<>(callback, tracer), token.headers());
    call.request(2);
    call.sendMessage(message);
    call.halfClose();
    if (!tracer.reachedConnection()) {
      callback.onWaiting(() -> withdraw(call, tracer));
    }
  }

  private static void withdraw(ClientCall<?, ?> call, ConnectionTracer tracer) {
    if (!tracer.reachedConnection()) {
      tracer.withdrawn = true;
      call.cancel("withdrawn while connecting", null);
    }
  }

  /** A call that is not started. Shortens gRPC's pause between two attempts to connect. */
  <Q, A> ClientCall<Q, A> newCall(
      MethodDescriptor<Q, A> method, CallOptions options, ConnectionTracer tracer) {
    if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
        && loop.nowNanos() - reconnectNanos >= 0) {
      reconnectNanos = loop.nowNanos() + RECONNECT_NANOS;
      channel.resetConnectBackoff();
    }
    return channel.newCall(method, options.withStreamTracerFactory(tracer));
  }

  /** Reads the error of a call to this node. */
  ErrorReader.ParsedError errorOf(
      Status status, @Nullable Metadata trailers, ConnectionTracer tracer) {
    boolean connected = tracer.reachedConnection();
    TlsDiagnosis found = connected ? null : handshakes.diagnosis();
    if (found == null) {
      return ErrorReader.read(
          tracer.withdrawn ? Status.DEADLINE_EXCEEDED : status, trailers, connected);
    }
    return new ErrorReader.ParsedError(
        CopyFailure.notSent("TLS: " + name + ": " + found.text()),
        null,
        Map.of(KvException.TLS_PROBLEM, found.problem().name()));
  }

  /** The requests that share a stream to this node. On the loop. */
  Pipeline pipeline() {
    Pipeline known = pipeline;
    if (known == null) {
      known = new Pipeline(this, loop);
      pipeline = known;
    }
    return known;
  }

  /** See {@link Pipeline#endIfIdle}. On the loop. */
  CompletableFuture<Void> endIdlePipeline() {
    return pipeline == null ? CompletableFuture.completedFuture(null) : pipeline.endIfIdle();
  }

  /** Runs a task, on any thread, once the present connection is lost; at once if there is none. */
  void whenDisconnected(Runnable task) {
    channel.notifyWhenStateChanged(ConnectivityState.READY, task);
  }

  /** Takes no more calls, and closes when the open ones have ended. On the loop. */
  void retire() {
    if (pipeline != null) {
      pipeline.retire();
    }
    channel.shutdown();
  }

  boolean hasEnded() {
    return channel.isTerminated();
  }

  void close() {
    channel.shutdownNow();
  }

  @Override
  public String toString() {
    return name;
  }

  /** Sees where a socket connects to, and how much it receives. */
  private final class Traffic extends ChannelDuplexHandler {
    private final Consumer<InetAddress> dialed;

    Traffic(Consumer<InetAddress> dialed) {
      this.dialed = dialed;
    }

    @Override
    public void connect(
        ChannelHandlerContext context,
        SocketAddress remote,
        SocketAddress local,
        ChannelPromise promise) {
      dialed.accept(((InetSocketAddress) remote).getAddress());
      var unused = context.connect(remote, local, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      receivedBytes += ((ByteBuf) message).readableBytes();
      context.fireChannelRead(message);
    }
  }

  /** Takes the one answer of a unary call. */
  private final class Listener<A> extends ClientCall.Listener<A> {
    private final ResponseCallback<A> callback;
    private final ConnectionTracer tracer;
    private @Nullable A answer;

    Listener(ResponseCallback<A> callback, ConnectionTracer tracer) {
      this.callback = callback;
      this.tracer = tracer;
    }

    @Override
    public void onMessage(A message) {
      answer = message;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      A complete = answer;
      if (status.isOk() && complete != null) {
        callback.onAnswer(complete);
      } else {
        callback.onFailure(errorOf(status, trailers, tracer));
      }
    }
  }

  /**
   * Sees whether gRPC handed a call to a connection. Before that nothing of it was sent, so the
   * request was certainly not applied; after that the outcome is unknown (safety rule 3.4).
   */
  static final class ConnectionTracer extends ClientStreamTracer.Factory {
    /** Written by the thread that picks the connection, read by the one that ends the call. */
    private volatile boolean reachedConnection;

    private volatile boolean withdrawn;
    private final Runnable reached;

    ConnectionTracer() {
      this(() -> {});
    }

    ConnectionTracer(Runnable reached) {
      this.reached = reached;
    }

    boolean reachedConnection() {
      return reachedConnection;
    }

    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void streamCreated(io.grpc.Attributes transport, Metadata sent) {
          reachedConnection = true;
          reached.run();
        }
      };
    }
  }
}

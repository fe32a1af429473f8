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
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.address.AddressGate;
import raftkv.address.NodeAddress;
import raftkv.address.NodeResolver;
import raftkv.client.session.CopyFailure;

/**
 * One connection of an {@link Endpoint}, made at the first call. Once it has failed or the node has
 * announced its end, it is <i>spent</i>, and new calls fail at once. gRPC neither reconnects nor
 * sends anything again by itself: its retries are off, the transparent ones too.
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

  private final String name;
  private final ClientLoop loop;
  private final Dialer dialer;
  private final HandshakeMonitor handshakes;
  private final AddressGate gate;
  private final ManagedChannel channel;
  private @Nullable Pipeline pipeline;
  private long receivedBytes;
  private boolean hasAnswered;

  /** Why calls cannot be sent once the connection is spent. */
  private volatile Status failure = Status.UNAVAILABLE.withDescription("the connection has ended");

  /**
   * A connection that is made later.
   *
   * @param tls null for a connection without it
   * @param serverName the name that the node's certificate must have; null for the address's host
   * @param dialer has just allowed this attempt
   */
  NodeChannel(
      Address address,
      ClientLoop loop,
      @Nullable ClientTls tls,
      @Nullable String serverName,
      Dialer dialer,
      ClusterCheck cluster) {
    name = address.toString();
    this.loop = loop;
    this.dialer = dialer;
    this.handshakes = new HandshakeMonitor(tls);
    NodeAddress node = new NodeAddress(address.host(), address.port());
    NettyChannelBuilder builder =
        NodeResolver.attemptTo(node, dialer.dial(loop.nowNanos()), NettyChannelBuilder::forTarget);
    gate = new AddressGate(node, loop::executeIfOpen, cluster, this::close);
    gate.install(builder);
    if (serverName != null) {
      builder.overrideAuthority(new NodeAddress(serverName, address.port()).toString());
    }
    channel =
        (tls == null ? builder.usePlaintext() : builder.sslContext(tls.context()))
            .userAgent(UserAgent.NAME)
            .directExecutor()
            .disableRetry()
            .eventLoopGroup(loop.group())
            .channelFactory(this::newSocket)
            .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MILLIS)
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
            .keepAliveTimeout(KEEPALIVE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
            .build();
    channel.notifyWhenStateChanged(ConnectivityState.IDLE, this::endIfSpent);
  }

  private Channel newSocket() {
    Channel socket = handshakes.newChannel();
    socket.pipeline().addFirst(new Traffic());
    return socket;
  }

  private void endIfSpent() {
    ConnectivityState state = channel.getState(false);
    if (state == ConnectivityState.CONNECTING || state == ConnectivityState.READY) {
      channel.notifyWhenStateChanged(state, this::endIfSpent);
    } else {
      shutDown();
    }
  }

  private void shutDown() {
    channel.shutdown();
    gate.close();
  }

  /** For a call whose failure needs no explanation. */
  io.grpc.Channel channel() {
    return channel;
  }

  boolean isSpent() {
    return channel.isShutdown();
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

  /** A call that is not started. */
  <Q, A> ClientCall<Q, A> newCall(
      MethodDescriptor<Q, A> method, CallOptions options, ConnectionTracer tracer) {
    tracer.isTooLate = isSpent();
    return channel.newCall(method, options.withStreamTracerFactory(tracer));
  }

  /** Reads the error of a call to this node. */
  ErrorReader.ParsedError errorOf(
      Status status, @Nullable Metadata trailers, ConnectionTracer tracer) {
    tracer.hasEnded = true;
    boolean connected = tracer.reachedConnection();
    TlsDiagnosis found = connected ? null : handshakes.diagnosis();
    if (found == null) {
      return ErrorReader.read(connected ? status : whyNotSent(status, tracer), trailers, connected);
    }
    return new ErrorReader.ParsedError(
        CopyFailure.notSent("TLS: " + name + ": " + found.text()),
        null,
        Map.of(KvException.TLS_PROBLEM, found.problem().name()));
  }

  private Status whyNotSent(Status status, ConnectionTracer tracer) {
    if (tracer.isTooLate) {
      return failure;
    }
    if (status.getCode() == Status.Code.UNAVAILABLE) {
      failure = status;
    }
    return tracer.withdrawn ? Status.DEADLINE_EXCEEDED : status;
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

  /**
   * Takes no more calls, and closes when the open ones have ended. Calls that wait for a silent
   * node's greeting fail as not sent. On the loop.
   */
  void retire() {
    if (pipeline != null) {
      pipeline.retire();
    }
    if (receivedBytes == 0) {
      close();
    } else {
      shutDown();
    }
  }

  /** Whether no call can be in flight on this retired connection. */
  boolean hasEnded() {
    return receivedBytes == 0 || channel.isTerminated();
  }

  void close() {
    channel.shutdownNow();
    gate.close();
  }

  @Override
  public String toString() {
    return name;
  }

  /** Sees where a socket connects to, and how much it receives. */
  private final class Traffic extends ChannelDuplexHandler {
    @Override
    public void connect(
        ChannelHandlerContext context,
        SocketAddress remote,
        SocketAddress local,
        ChannelPromise promise) {
      dialer.onDialed(((InetSocketAddress) remote).getAddress());
      var unused = context.connect(remote, local, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (receivedBytes == 0) {
        dialer.onResponse(((InetSocketAddress) context.channel().remoteAddress()).getAddress());
      }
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
      if (!hasAnswered) {
        hasAnswered = true;
        dialer.onFirstCall();
      }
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
    private volatile boolean isTooLate;

    /** gRPC still creates the stream of a call that has ended at the gate, but never starts it. */
    private volatile boolean hasEnded;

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
          if (!hasEnded) {
            reachedConnection = true;
            reached.run();
          }
        }
      };
    }
  }
}

package raftkv.net;

import io.grpc.Attributes;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.ServerBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.IoEventLoop;
import io.grpc.netty.shaded.io.netty.channel.IoHandlerFactory;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.address.NodeResolver;
import raftkv.identity.CallerIdentity;
import raftkv.net.http.HttpHandler;
import raftkv.net.http.HttpLimits;
import raftkv.net.http.HttpServer;
import raftkv.net.inbound.ClientLane;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.InboundLimits;
import raftkv.net.inbound.Relay;
import raftkv.ports.ConnectionLimit;
import raftkv.ports.MemoryPlan;
import raftkv.raft.Check;
import raftkv.raft.NodeId;
import raftkv.tls.CallerRules;
import raftkv.tls.NodeCertificate;

/**
 * The network thread of the process, and the factory of the server and the channels that use it.
 * The node's event loop runs on it too. Calls are handled directly on this thread, which must never
 * block. Only the client port has I/O threads of its own (ADR 116).
 */
public final class NettyLoop implements AutoCloseable {
  private static final int METADATA_BYTES = 8 << 10;

  /** The node's thread cannot keep more of them busy. */
  private static final int MAX_IO_THREADS = 8;

  /** The kind of sockets: epoll on Linux if available, else Java's NIO. */
  private enum Sockets {
    EPOLL {
      @Override
      Channel client() {
        return new EpollSocketChannel();
      }

      @Override
      ServerChannel listener() {
        return new EpollServerSocketChannel();
      }

      @Override
      IoHandlerFactory handler() {
        return EpollIoHandler.newFactory();
      }
    },
    NIO {
      @Override
      Channel client() {
        return new NioSocketChannel();
      }

      @Override
      ServerChannel listener() {
        return new NioServerSocketChannel();
      }

      @Override
      IoHandlerFactory handler() {
        return NioIoHandler.newFactory();
      }
    };

    abstract Channel client();

    abstract ServerChannel listener();

    abstract IoHandlerFactory handler();
  }

  private final Sockets sockets = Epoll.isAvailable() ? Sockets.EPOLL : Sockets.NIO;
  private final MultiThreadIoEventLoopGroup group;
  private final IoEventLoop thread;
  private final ClientLane lane;

  /** The budget for received bytes of the loop, and that of all I/O threads together. */
  private final long laneBytes;

  private final List<ClientLane> ioLanes = new CopyOnWriteArrayList<>();
  private int nextIoLane;
  private final Connections connections;
  private final InboundControl inbound;
  private final List<ClientInterceptor> interceptors = new CopyOnWriteArrayList<>();
  private volatile @Nullable ServerChannel portListener;
  private volatile boolean isWarmingUp;
  private volatile @Nullable HttpServer http;
  private volatile @Nullable MultiThreadIoEventLoopGroup ioGroup;
  private final @Nullable NodeTls tls;
  private final InboundLimits inboundLimits;
  private final HttpLimits httpLimits;

  /**
   * What connections are secured with.
   *
   * @param own the certificate of this node, and whose it accepts
   * @param callers what their certificates allow
   * @param isOptional whether connections without TLS are accepted too, and made to members that do
   *     not use it yet
   * @param prefersHttp1 what ALPN selects for a client that offers both HTTP/1.1 and HTTP/2
   */
  public record Security(
      NodeCertificate own, CallerRules callers, boolean isOptional, boolean prefersHttp1) {}

  /** Starts the thread for connections without TLS. */
  public NettyLoop(String threadName) {
    this(threadName, null);
  }

  /** Starts the thread, with limits for all memory of the process. */
  public NettyLoop(String threadName, @Nullable Security security) {
    this(threadName, security, NodeMemory.ofThisProcess());
  }

  /**
   * Starts the thread with that name; it keeps the process alive.
   *
   * @param security null for connections without TLS
   */
  public NettyLoop(String threadName, @Nullable Security security, NodeMemory memory) {
    this.inboundLimits =
        InboundLimits.of(
            memory.heapBytes(), memory.directBytes(), ChannelLimits.DEFAULT.messageBytes());
    this.httpLimits = HttpLimits.CLIENTS.withinHeap(memory.heapBytes());
    this.group =
        new FairEventLoopGroup(1, new DefaultThreadFactory(threadName, false), sockets.handler());
    this.thread = group.next();
    this.laneBytes = MemoryPlan.queuedData(memory.directBytes()) / 2;
    this.lane = new ClientLane(thread, laneBytes);
    RateLimitedLog warnings = new RateLimitedLog(thread.ticker()::nanoTime);
    this.tls = security == null ? null : new NodeTls(security, threadName + "-tls", warnings);
    this.inbound =
        new InboundControl(inboundLimits, reason -> warnings.warn("dropped a call", reason));
    this.connections = new Connections(warnings, tls, inbound);
    int interval = InboundControl.CHECK_SECONDS;
    var _ = thread.scheduleWithFixedDelay(inbound::check, interval, interval, TimeUnit.SECONDS);
    // The thread factory adds a number to the name, which is removed here.
    thread.execute(() -> Thread.currentThread().setName(threadName));
  }

  /** The thread as an executor. Tasks run after the data that has arrived was read. */
  public ScheduledExecutorService executor() {
    return thread;
  }

  /**
   * A server without services, not started yet. It is a supplier so that {@code server} can pass it
   * on without using gRPC.
   *
   * @param address the address to listen on
   */
  public Supplier<ServerBuilder<?>> server(InetSocketAddress address) {
    return () ->
        builder(
            address,
            () -> {
              ServerChannel listener = listener(http, lane::newLoop);
              if (isWarmingUp) {
                listener.pipeline().addFirst(new EarlyConnections());
              }
              portListener = listener;
              return listener;
            });
  }

  /** Makes other machines wait until {@link #endWarmUp}. Called before the server starts. */
  public void beginWarmUp() {
    isWarmingUp = true;
  }

  /** Serves the connections that have waited. Called after the server has started. */
  public void endWarmUp() {
    isWarmingUp = false;
    Check.present(portListener, "--port is open").pipeline().remove(EarlyConnections.class);
  }

  /** The number of the client port's I/O threads. The other cores are for the loop and workers. */
  static int ioThreads() {
    return Math.clamp(Runtime.getRuntime().availableProcessors() / 2, 1, MAX_IO_THREADS);
  }

  /** Creates the client port's I/O threads, which are named with this prefix. Called once. */
  public Relay startIoThreads(String name) {
    var threads =
        new FairEventLoopGroup(
            ioThreads(), new DefaultThreadFactory(name, true), sockets.handler());
    ioGroup = threads;
    for (int i = 0; i < threads.executorCount(); i++) {
      ioLanes.add(new ClientLane(threads.next(), laneBytes / threads.executorCount()));
    }
    return new Relay(inbound, lane, ioLanes);
  }

  /** Spreads the client port's connections over the I/O threads. Called on the loop. */
  private EventLoop newIoLoop() {
    nextIoLane = (nextIoLane + 1) % ioLanes.size();
    return ioLanes.get(nextIoLane).newLoop();
  }

  /**
   * As {@link #server}, for the client port. Its methods have to pass through the {@link Relay}.
   * Call {@link #serveHttp} and {@link #startIoThreads} first.
   */
  public Supplier<ServerBuilder<?>> clientServer(InetSocketAddress address, HttpHandler handler) {
    HttpServer ownHttp = Check.present(http, "--port serves HTTP").forAnotherPort(handler);
    Check.that(!ioLanes.isEmpty(), "the I/O threads exist");
    return () ->
        builder(
            address,
            () -> {
              ServerChannel listener = listener(ownHttp, this::newIoLoop);
              listener.attr(Connections.CLIENT_PORT).set(true);
              return listener;
            });
  }

  /** Sends the clients of the client port away from a node that does not serve. Thread-safe. */
  public void dismissClientPort() {
    connections.ofClients(true).forEach(Dismissal::beginWithoutWaiting);
  }

  /**
   * Closes the listener of {@code --port}, and sends all clients away. Members keep their
   * connections, to which gRPC's shutdown would send GOAWAY too. Called on the loop.
   *
   * @param whenLeft runs on the loop when no client has a connection
   */
  public void dismissClients(Runnable whenLeft) {
    var _ = Check.present(portListener, "--port is open").close();
    connections.ofClients(false).forEach(Dismissal::begin);
    connections.whenClientsHaveLeft(whenLeft);
  }

  /** Closes the connections of all clients, whatever calls they have. Thread-safe. */
  public void cutOffClients() {
    connections.ofClients(false).forEach(Dismissal::cutOffLater);
  }

  /** Serves HTTP/1.1 on the server's port too. Call it before the server starts. */
  public void serveHttp(LongSupplier wallMillis, HttpHandler handler) {
    http = new HttpServer(httpLimits, handler, thread, wallMillis, inbound);
  }

  /** Passes the calls of all channels that are created from now on through an interceptor. */
  public void intercept(Supplier<ClientInterceptor> interceptor) {
    interceptors.add(interceptor.get());
  }

  /** The limits on incoming calls. */
  public InboundControl inbound() {
    return inbound;
  }

  private ServerBuilder<?> builder(
      InetSocketAddress address, ChannelFactory<ServerChannel> listeners) {
    return NettyServerBuilder.forAddress(address)
        .bossEventLoopGroup(group)
        .workerEventLoopGroup(group)
        .channelFactory(listeners)
        // A restarted node must get its port although old connections are in TIME_WAIT.
        .withOption(ChannelOption.SO_REUSEADDR, true)
        .withChildOption(ChannelOption.TCP_NODELAY, true)
        .directExecutor()
        .maxInboundMessageSize(inboundLimits.messageBytes())
        .maxInboundMetadataSize(METADATA_BYTES)
        .maxConcurrentCallsPerConnection(inboundLimits.shortCalls())
        .flowControlWindow(InboundLimits.WINDOW_BYTES)
        .permitKeepAliveTime(5, TimeUnit.SECONDS)
        .permitKeepAliveWithoutCalls(true)
        .keepAliveTime(InboundControl.PING_SECONDS, TimeUnit.SECONDS)
        // Never reached, because the connection is closed first.
        .keepAliveTimeout(1, TimeUnit.DAYS);
  }

  /** Creates the channel that accepts connections. */
  private ServerChannel listener(@Nullable HttpServer httpServer, Supplier<EventLoop> loops) {
    ServerChannel listener = sockets.listener();
    listener
        .pipeline()
        .addLast(connections, new ProtocolDetector(inbound, httpServer, loops, lane::newLoop));
    return listener;
  }

  private Channel outgoing() {
    Channel connection = sockets.client();
    if (tls != null) {
      tls.monitor(connection);
    }
    return connection;
  }

  /** The incoming connections, and their limit. */
  public ConnectionLimit connections() {
    return connections;
  }

  /** Who has opened the incoming connections. */
  public CallerIdentity.Lookup callers() {
    return connections;
  }

  /** This node's certificate; null without TLS. */
  public @Nullable NodeCertificate certificate() {
    return tls == null ? null : tls.certificate();
  }

  /** When this node's certificate ends, in milliseconds since 1970; 0 without TLS. */
  public long certificateEndMillis() {
    NodeCertificate own = certificate();
    return own == null ? 0 : own.end().toEpochMilli();
  }

  /** The certificates of the clients that were connected since the last call. On the loop. */
  public Set<X509Certificate> takeClientCertificates() {
    return connections.takeClientCertificates();
  }

  /** Uses another certificate for new connections. Called on any thread. */
  public void renew(NodeCertificate own) {
    if (tls != null) {
      tls.renew(own);
    }
  }

  /**
   * Closes connections whose certificate has expired or lost its CA, and one link between members
   * that still uses this node's certificate from before a renewal. Not called on the loop.
   */
  public void closeUntrusted() {
    if (tls != null) {
      tls.closeUntrusted();
      tls.redialOneOutdatedLink(connections::isOfMember);
    }
  }

  /** Sets the highest number of connected clients. Those that are connected stay. */
  public void limitClients(int max, String howToRaise) {
    connections.limitClients(max, howToRaise);
  }

  /** Sends the newest clients away, so that this number remain. Called on the loop. */
  public void dismissClientsBeyond(int kept) {
    connections.dismissBeyond(kept);
  }

  /** Keeps a connection on which a member has identified itself. */
  public void markAsMember(Attributes transport) {
    connections.markAsMember(transport);
  }

  /** Records that the caller of an incoming connection has proven the cluster secret. */
  public void markAsProven(Attributes transport, NodeId id) {
    connections.markAsProven(transport, id);
  }

  /** The TLS session of an incoming connection; null if it has none, or has ended. */
  public @Nullable SSLSession sessionOf(Attributes transport) {
    return connections.sessionOf(transport);
  }

  /** Whether peers that use TLS prove their id by a {@code raftkv://} certificate. */
  public boolean usesNodeCertificates() {
    return tls != null && !tls.certificate().isExternal();
  }

  /** Whether all peers have to. */
  public boolean requiresNodeCertificates() {
    return tls != null && !tls.isOptional() && usesNodeCertificates();
  }

  /** Whether {@code --tls-operators} is set. */
  public boolean namesOperators() {
    return tls != null && tls.namesOperators();
  }

  /**
   * A channel to a node's own port, whose address need not be in its certificate. A supplier for
   * the same reason as {@link #server}.
   */
  public Supplier<ManagedChannel> channelTo(NodeId node, NodeAddress address) {
    return () ->
        dialer(address, ChannelLimits.DEFAULT, tls == null ? null : tls.to(node, null)).build();
  }

  /** Whether to dial with TLS, for each attempt in turn: both ways while TLS is optional. */
  public List<Boolean> tlsModes() {
    return tls != null && tls.isOptional() ? List.of(true, false) : List.of(tls != null);
  }

  /**
   * A channel to a node. Connects when it is first used, and never retries by itself. With TLS, the
   * other side's certificate has to name this node, or cover its host.
   *
   * @param node null for any node of the cluster
   * @param gates adds the interceptors that calls pass first
   */
  public ManagedChannel channel(
      @Nullable NodeId node,
      NodeAddress address,
      ChannelLimits limits,
      boolean secured,
      Consumer<NettyChannelBuilder> gates) {
    SslContext context = tls == null || !secured ? null : tls.to(node, address.host());
    NettyChannelBuilder builder = dialer(address, limits, context);
    gates.accept(builder);
    return builder.build();
  }

  private NettyChannelBuilder dialer(
      NodeAddress address, ChannelLimits limits, @Nullable SslContext context) {
    NettyChannelBuilder builder = NodeResolver.channelTo(address, NettyChannelBuilder::forTarget);
    return (context == null ? builder.usePlaintext() : builder.sslContext(context))
        .eventLoopGroup(group)
        .channelFactory(this::outgoing, InetSocketAddress.class)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) (limits.connectNanos() / 1_000_000))
        .withOption(ChannelOption.TCP_NODELAY, true)
        .directExecutor()
        .intercept(interceptors)
        .disableRetry()
        .disableServiceConfigLookUp()
        .maxInboundMessageSize(limits.messageBytes())
        .maxInboundMetadataSize(METADATA_BYTES);
  }

  /** Ends the threads, without Netty's quiet period. */
  @Override
  public void close() {
    if (tls != null) {
      tls.close();
    }
    group.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(500);
    // Last, because they free the responses that the loop has handed them.
    MultiThreadIoEventLoopGroup threads = ioGroup;
    if (threads != null) {
      threads.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(500);
    }
  }
}

package raftkv.net;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolConfig;
import io.grpc.netty.shaded.io.netty.handler.ssl.ApplicationProtocolNames;
import io.grpc.netty.shaded.io.netty.handler.ssl.ClientAuth;
import io.grpc.netty.shaded.io.netty.handler.ssl.NotSslRecordException;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultEventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutorGroup;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Causes;
import raftkv.identity.CallerIdentity;
import raftkv.raft.NodeId;
import raftkv.tls.CallerRules;
import raftkv.tls.IdentityCheck;
import raftkv.tls.NodeCertificate;

/**
 * TLS for incoming connections, and for those to other members. Keys are exchanged on a thread of
 * its own: a thousand clients that reconnect at once would keep the network thread busy for longer
 * than an election timeout. The client port has further such threads, so its clients delay neither
 * the members' handshakes nor the clients that are connected.
 *
 * <p>Uses Java's own implementation, whose primitives {@link NativeCrypto} may replace.
 */
final class NodeTls implements AutoCloseable {
  private static final long HANDSHAKE_SECONDS = 10;

  /** Probes may go to any number of hosts, so the cache is cleared at this size. */
  private static final int MAX_OUTGOING_CONTEXTS = 1_024;

  /** A fatal protocol_version alert, from which a plaintext client can tell that this is TLS. */
  private static final byte[] NOT_TLS_ALERT = {21, 3, 3, 0, 2, 2, 70};

  private final CallerRules callers;
  private final boolean isOptional;
  private final ApplicationProtocolConfig protocols;

  /** Replaced as a whole by a thread that reads files. */
  private volatile Used used;

  private final EventExecutor handshakeThread;
  private final HandshakeQueue handshakes;
  private final EventExecutorGroup clientHandshakeThreads;
  private final HandshakeQueue clientHandshakes;
  private final RateLimitedLog warnings;
  private final TrustMonitor monitor;

  /** Creates it with the name of the thread that exchanges keys. */
  NodeTls(NettyLoop.Security security, String threadName, RateLimitedLog warnings) {
    this.callers = security.callers();
    this.isOptional = security.isOptional();
    this.protocols = protocols(security.prefersHttp1());
    this.handshakeThread = new DefaultEventExecutor(new DefaultThreadFactory(threadName, true));
    this.handshakes = new HandshakeQueue(handshakeThread);
    // These start with their first task.
    this.clientHandshakeThreads =
        new DefaultEventExecutorGroup(
            NettyLoop.ioThreads(), new DefaultThreadFactory(threadName + "-clients", true));
    this.clientHandshakes = new HandshakeQueue(clientHandshakeThreads);
    this.warnings = warnings;
    this.monitor = new TrustMonitor(warnings);
    this.used = used(security.own());
  }

  /**
   * This node's certificate, and what makes connections with it. Those to the same member share
   * their settings, so that a link that is made again needs only a short handshake.
   */
  private record Used(
      NodeCertificate own, SslContext incoming, ConcurrentHashMap<Target, SslContext> outgoing) {}

  private record Target(@Nullable NodeId member, @Nullable String host) {}

  private Used used(NodeCertificate own) {
    return new Used(
        own,
        context(
            forGrpc(SslContextBuilder.forServer(own.keys()))
                .applicationProtocolConfig(protocols)
                .clientAuth(callers.needsCertificate() ? ClientAuth.REQUIRE : ClientAuth.OPTIONAL),
            own.callers()),
        new ConcurrentHashMap<>());
  }

  NodeCertificate certificate() {
    return used.own();
  }

  /** Uses another certificate for new connections. */
  void renew(NodeCertificate own) {
    used = used(own);
  }

  /** Both protocols, the preferred one first. A client that names neither is served too. */
  private static ApplicationProtocolConfig protocols(boolean prefersHttp1) {
    String http1 = ApplicationProtocolNames.HTTP_1_1;
    String http2 = ApplicationProtocolNames.HTTP_2;
    return new ApplicationProtocolConfig(
        ApplicationProtocolConfig.Protocol.ALPN,
        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
        prefersHttp1 ? List.of(http1, http2) : List.of(http2, http1));
  }

  private static SslContextBuilder forGrpc(SslContextBuilder builder) {
    return GrpcSslContexts.configure(builder, SslProvider.JDK);
  }

  private static SslContext context(SslContextBuilder builder, IdentityCheck trust) {
    try {
      return builder
          .protocols("TLSv1.3", "TLSv1.2")
          .trustManager(new ResumptionCheck(trust))
          .build();
    } catch (SSLException impossible) {
      throw new IllegalStateException("this Java has no TLS", impossible);
    }
  }

  /** For a connection to a node, which is checked as in {@link NodeCertificate#node}. */
  SslContext to(@Nullable NodeId member, @Nullable String host) {
    Used now = used;
    if (now.outgoing().size() >= MAX_OUTGOING_CONTEXTS) {
      now.outgoing().clear();
    }
    return now.outgoing()
        .computeIfAbsent(
            new Target(member, host),
            target ->
                context(
                    forGrpc(SslContextBuilder.forClient()).keyManager(now.own().keys()),
                    now.own().node(member, host)));
  }

  boolean namesOperators() {
    return !callers.operators().isEmpty();
  }

  /** Whether connections without TLS are accepted too. */
  boolean isOptional() {
    return isOptional;
  }

  /** Puts TLS in front of everything that reads the new connection. */
  void secure(Channel accepted, boolean isOnClientPort) {
    HandshakeQueue queue = isOnClientPort ? clientHandshakes : handshakes;
    monitor.add(accepted);
    accepted
        .pipeline()
        .addLast(
            isOptional ? new FirstByte(() -> handler(accepted, queue)) : handler(accepted, queue));
  }

  private SslHandler handler(Channel accepted, HandshakeQueue queue) {
    SslHandler handler = used.incoming().newHandler(accepted.alloc(), queue.of(accepted));
    handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    var _ =
        handler
            .handshakeFuture()
            .addListener(done -> {
              if (!done.isSuccess()) {
                onFailure(accepted, handler, done.cause());
              }
            });
    return handler;
  }

  private void onFailure(Channel refused, SslHandler handler, Throwable cause) {
    if (cause instanceof NotSslRecordException) {
      ChannelHandlerContext socket = refused.pipeline().context(handler);
      if (socket != null) {
        var _ = socket.writeAndFlush(Unpooled.wrappedBuffer(NOT_TLS_ALERT));
      }
      warnings.warn(
          "refused plain text",
          refused.remoteAddress() + " connected without TLS, which this port requires");
    } else if (cause instanceof SSLException || cause instanceof CertificateException) {
      warnings.warn(
          "refused a TLS connection", refused.remoteAddress() + ": " + Causes.rootMessage(cause));
    }
  }

  /** Who has presented that certificate, or none. */
  CallerIdentity caller(@Nullable X509Certificate presented) {
    return callers.callerOf(presented, used.own());
  }

  /**
   * Includes an outgoing connection in {@link #closeUntrusted}, and checks it right after its
   * handshake, because gRPC's client bypasses the {@link ResumptionCheck}.
   */
  void monitor(Channel connection) {
    monitor.add(connection);
    connection
        .pipeline()
        .addFirst(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object bytes) {
                checkAfterHandshake(connection);
                context.pipeline().remove(this);
                context.fireChannelRead(bytes);
              }
            });
  }

  private void checkAfterHandshake(Channel connection) {
    SslHandler handler = connection.pipeline().get(SslHandler.class);
    if (handler != null) {
      var _ =
          handler
              .handshakeFuture()
              .addListener(
                  done -> monitor.closeUntrusted(used.own().callers(), List.of(connection)));
    }
  }

  void closeUntrusted() {
    monitor.closeUntrusted(used.own().callers());
  }

  void redialOneOutdatedLink(Predicate<Channel> isOfMember) {
    monitor.redialOneOutdatedLink(used.own().chain().get(0), isOfMember);
  }

  /** The certificate of the other end, if it has one. Known as soon as data arrives from there. */
  static @Nullable X509Certificate presentedOn(SslHandler connection) {
    try {
      return (X509Certificate) connection.engine().getSession().getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException noCertificate) {
      return null;
    }
  }

  @Override
  public void close() {
    for (EventExecutorGroup threads : List.of(handshakeThread, clientHandshakeThreads)) {
      var _ = threads.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS);
    }
  }
}

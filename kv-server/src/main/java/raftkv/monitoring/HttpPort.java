package raftkv.monitoring;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.HttpLimits;
import raftkv.net.http.HttpServer;
import raftkv.net.http.Request;
import raftkv.tls.IdentityCheck;
import raftkv.tls.NodeCertificate;

/**
 * The port for monitoring. It has its own network thread, so that it responds while the node starts
 * or stalls. A slow client holds no thread, and cannot keep others out (ADR 44).
 */
public final class HttpPort implements AutoCloseable {
  /** A further connection replaces the oldest. */
  static final int MAX_CONNECTIONS = 256;

  private static final int CONNECTION_SECONDS = 10;

  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("kv-http-port", true), NioIoHandler.newFactory());

  /** Oldest first. Owned by the port's thread. */
  private final SequencedSet<Channel> connections = new LinkedHashSet<>();

  private final RequestCheck check;
  private final HttpServer http;
  private volatile @Nullable Tls tls;
  private volatile int maxConnections = MAX_CONNECTIONS;
  private int number;

  private record Tls(SSLContext context, IdentityCheck trust) {
    Tls(NodeCertificate own) {
      this(own.context(), own.callers());
    }

    /** Accepts callers without a certificate, who may read some of the pages. */
    SSLEngine newEngine() {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      engine.setWantClientAuth(true);
      return engine;
    }

    /** The handshake is not proof enough: it skips the check if it resumes a session. */
    boolean trusts(SSLEngine engine) {
      try {
        trust.recheck(engine.getSession().getPeerCertificates(), false);
        return true;
      } catch (SSLPeerUnverifiedException | CertificateException untrusted) {
        return false;
      }
    }
  }

  private HttpPort(
      RequestCheck check,
      Executor executor,
      MonitoringPages pages,
      @Nullable Tls tls,
      LongSupplier wallMillis) {
    this.check = check;
    this.http =
        new HttpServer(
            HttpLimits.MONITORING,
            new PageHandler(pages::answer, executor, this::refuse),
            thread,
            wallMillis);
    this.tls = tls;
  }

  /**
   * Opens the port, whose thread also takes the samples for the charts.
   *
   * @param names host names of this machine, besides its addresses and {@code localhost}
   * @param executor renders the pages, which may wait for the node's loop
   * @param own the certificate to show; null for a port without TLS
   * @throws IOException if the port cannot be used
   */
  public static HttpPort open(
      InetSocketAddress address,
      Set<String> names,
      LongSupplier wallMillis,
      Executor executor,
      MonitoringPages pages,
      @Nullable NodeCertificate own)
      throws IOException {
    if (address.isUnresolved()) {
      throw new UnknownHostException("unknown host");
    }
    HttpPort port =
        new HttpPort(
            new RequestCheck(names),
            executor,
            pages,
            own == null ? null : new Tls(own),
            wallMillis);
    port.bind(address);
    long seconds = TrafficHistory.INTERVAL.toSeconds();
    var _ = port.thread.scheduleWithFixedDelay(pages::sample, seconds, seconds, TimeUnit.SECONDS);
    return port;
  }

  private void bind(InetSocketAddress address) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(thread)
            .channelFactory(NioServerSocketChannel::new)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel connection) {
                    limit(connection);
                    serve(connection);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      close();
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    number = ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  private void limit(Channel connection) {
    while (connections.size() >= maxConnections) {
      disconnect(connections.getFirst());
    }
    connections.add(connection);
    Future<?> timeout =
        thread.schedule(() -> disconnect(connection), CONNECTION_SECONDS, TimeUnit.SECONDS);
    var _ =
        connection
            .closeFuture()
            .addListener(closed -> {
              connections.remove(connection);
              timeout.cancel(false);
            });
  }

  private void disconnect(Channel connection) {
    connections.remove(connection);
    // A graceful close would wait for an unfinished request.
    connection.unsafe().close(connection.voidPromise());
  }

  private void serve(Channel connection) {
    Tls current = tls;
    if (current != null) {
      connection.pipeline().addLast(new SslHandler(current.newEngine()));
    }
    http.serve(connection);
  }

  private @Nullable Answer refuse(Request request, Channel connection) {
    Answer refusal = check.refuse(request);
    if (refusal != null || MonitoringPages.isOpen(request.path())) {
      return refusal;
    }
    Tls current = tls;
    return current == null || current.trusts(connection.pipeline().get(SslHandler.class).engine())
        ? null
        : Answer.plain(403, "this page needs a certificate of the cluster");
  }

  /** Lowers the number of connections to at most this many, and returns the new limit. */
  public int limitConnections(int descriptors) {
    int limit = Math.min(MAX_CONNECTIONS, descriptors);
    maxConnections = limit;
    return limit;
  }

  /** The port's number. */
  public int number() {
    return number;
  }

  /** Shows another certificate from now on. Without TLS, this does nothing. */
  public void renew(NodeCertificate own) {
    if (tls != null) {
      tls = new Tls(own);
    }
  }

  @Override
  public void close() {
    thread.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(500);
  }
}

package raftkv.bench.grpc;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;
import raftkv.address.NodeResolver;

/** Connections with the settings of kv-client. */
public final class Channels implements AutoCloseable {
  private static final int MAX_MESSAGE_BYTES = 4 * 1024 * 1024;
  private static final int CANCEL_TIMEOUT_SECONDS = 60;

  private final MultiThreadIoEventLoopGroup loop =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("bench-loop", true), NioIoHandler.newFactory());

  private final List<ManagedChannel> channels = new ArrayList<>();

  private final @Nullable SslContext tls;

  /** For connections without TLS. */
  public Channels() {
    this.tls = null;
  }

  /** For connections with the client certificate that {@code kv-server cert} has put there. */
  public Channels(Path certificates) throws SSLException {
    this.tls =
        GrpcSslContexts.forClient()
            .trustManager(certificates.resolve("ca.crt").toFile())
            .keyManager(
                certificates.resolve("tls.crt").toFile(), certificates.resolve("tls.key").toFile())
            .build();
  }

  /** A connection to {@code host:port}, made at the first call. */
  public ManagedChannel open(String endpoint) {
    NodeAddress.checkPlaintext(List.of(endpoint));
    return build(builder(endpoint).maxInboundMessageSize(MAX_MESSAGE_BYTES));
  }

  /**
   * A connection that accepts responses of any size. Its flow-control window is fixed, so what the
   * caller does not read stays on the server.
   */
  public ManagedChannel openForLargeResponses(String endpoint, int windowBytes) {
    return build(
        builder(endpoint).maxInboundMessageSize(Integer.MAX_VALUE).flowControlWindow(windowBytes));
  }

  /** The thread of all connections. */
  public ScheduledExecutorService loop() {
    return loop;
  }

  private NettyChannelBuilder builder(String endpoint) {
    NettyChannelBuilder builder =
        NodeResolver.channelTo(NodeAddress.parse(endpoint), NettyChannelBuilder::forTarget);
    return (tls == null ? builder.usePlaintext() : builder.sslContext(tls))
        .directExecutor()
        .disableRetry()
        .eventLoopGroup(loop)
        .channelType(NioSocketChannel.class);
  }

  private ManagedChannel build(NettyChannelBuilder builder) {
    ManagedChannel channel = builder.build();
    channels.add(channel);
    return channel;
  }

  /** Like {@link #close}, but keeps the thread until the calls in flight are cancelled. */
  public void closeAfterCancellingCalls() {
    try {
      for (ManagedChannel channel : channels) {
        channel.shutdownNow().awaitTermination(CANCEL_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    close();
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    var _ = loop.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
  }
}

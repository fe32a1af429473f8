package raftkv.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollChannelOption;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.HttpLimits;
import raftkv.net.http.HttpServer;
import raftkv.net.inbound.ClientLane;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.OnThread;

/**
 * Sorts accepted connections by their first bytes, after TLS (ADR 66). It sits in the listener's
 * pipeline, before gRPC's acceptor, and passes on only the connections that speak HTTP/2.
 *
 * <p>It also chooses each connection's thread. One that speaks HTTP/1.1 ends up on the listener's,
 * which is the node's, because its responses are printed from the node's state as they are sent.
 */
final class ProtocolDetector extends ChannelInboundHandlerAdapter {

  /** "PRI ", the start of HTTP/2's connection preface. */
  private static final int HTTP2_PREFACE = 0x50524920;

  /** The start of a TLS ClientHello: the record type, and the major version. */
  private static final short TLS_HANDSHAKE = 0x1603;

  /** Reads of up to 64 KiB each time that a socket is ready. Netty's default is 16. */
  private static final int MAX_READS = 4;

  private static final String NOT_TLS =
      "HTTP/1.1 400 Bad Request\r\nconnection: close\r\ncontent-length: 0\r\n\r\n";

  private final InboundControl inbound;
  private final @Nullable HttpServer http;

  private final Supplier<EventLoop> firstLoop;
  private final Supplier<EventLoop> httpLoop;

  /**
   * Creates the detector; without {@code http}, gRPC gets all connections.
   *
   * @param firstLoop for a new connection
   * @param httpLoop on the listener's thread, for an HTTP/1.1 connection that began on another
   */
  ProtocolDetector(
      InboundControl inbound,
      @Nullable HttpServer http,
      Supplier<EventLoop> firstLoop,
      Supplier<EventLoop> httpLoop) {
    this.firstLoop = firstLoop;
    this.httpLoop = httpLoop;
    this.inbound = inbound;
    this.http = http;
  }

  @Override
  public void channelRead(ChannelHandlerContext listener, Object accepted) {
    Channel connection = (Channel) accepted;
    // gRPC's options would come too late: Netty keeps the allocator of the first read.
    connection
        .config()
        .setRecvByteBufAllocator(new AdaptiveRecvByteBufAllocator().maxMessagesPerRead(MAX_READS));
    connection.pipeline().addLast(new FirstBytes(listener));
    var _ = firstLoop.get().register(connection);
  }

  /** HTTP/1.1 has no pings, so TCP has to find watchers that have vanished. */
  private static void enableKeepAlive(Channel connection) {
    connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    // NIO ignores these, and uses the system's intervals.
    connection.config().setOption(EpollChannelOption.TCP_KEEPIDLE, 30);
    connection.config().setOption(EpollChannelOption.TCP_KEEPINTVL, 5);
    connection.config().setOption(EpollChannelOption.TCP_KEEPCNT, 3);
  }

  /** Holds a connection's first bytes. Its removal replays them to the handlers after it. */
  private final class FirstBytes extends ByteToMessageDecoder {
    private final ChannelHandlerContext listener;
    private @Nullable Future<?> timeout;
    private boolean handingOver;

    /** What gets the connection once it has moved to the listener's thread; null for gRPC. */
    private @Nullable HttpServer destination;

    private boolean inputEnded;

    FirstBytes(ChannelHandlerContext listener) {
      this.listener = listener;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      startTimer(context);
    }

    private void startTimer(ChannelHandlerContext context) {
      long nanos = HttpLimits.CLIENTS.receive().toNanos();
      Runnable close =
          () -> {
            if (ClientLane.isWaiting(context.channel())) {
              startTimer(context);
            } else {
              Dismissal.cutOff(context.channel());
            }
          };
      timeout = context.executor().schedule(close, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void handlerRemoved0(ChannelHandlerContext context) {
      if (timeout != null) {
        timeout.cancel(false);
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      Channel connection = context.channel();
      if (handingOver || in.readableBytes() < Integer.BYTES || !connection.isActive()) {
        return;
      }
      if (in.getShort(in.readerIndex()) == TLS_HANDSHAKE) {
        // Otherwise each side would wait for more bytes, and the client could not tell why.
        in.skipBytes(in.readableBytes());
        var _ =
            context
                .writeAndFlush(Unpooled.copiedBuffer(NOT_TLS, StandardCharsets.US_ASCII))
                .addListener(ChannelFutureListener.CLOSE);
      } else if (http == null || in.getInt(in.readerIndex()) == HTTP2_PREFACE) {
        deregister(connection);
      } else if (listener.executor().inEventLoop()) {
        serveHttp(http, context);
      } else {
        destination = http;
        connection.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        deregister(connection);
      }
    }

    private void deregister(Channel connection) {
      handingOver = true;
      Executor listenerThread = new OnThread(listener.executor());
      var _ =
          connection
              .deregister()
              .addListener(done -> listenerThread.execute(() -> handOver(connection)));
    }

    private void serveHttp(HttpServer server, ChannelHandlerContext context) {
      enableKeepAlive(context.channel());
      ClientLane.beginHttp1(context.channel());
      server.serve(context.channel());
      context.pipeline().remove(this);
      if (inputEnded) {
        context.fireUserEventTriggered(ChannelInputShutdownEvent.INSTANCE);
      }
    }

    /** A client may close its half while its connection moves. The request is still served. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) throws Exception {
      if (event instanceof ChannelInputShutdownEvent) {
        inputEnded = true;
      } else {
        super.userEventTriggered(context, event);
      }
    }

    private void handOver(Channel connection) {
      if (destination != null && connection.isActive()) {
        var _ = httpLoop.get().register(connection);
      } else if (!listener.channel().isActive() || !connection.isActive()) {
        // A gRPC client starts no call before it has the server's settings.
        Dismissal.cutOff(connection);
      } else {
        // gRPC's acceptor registers the connection itself.
        connection.pipeline().addLast(inbound.newHandler());
        listener.fireChannelRead(connection);
      }
    }

    /** gRPC adds its handlers during this event, and fires it once more when it has. */
    @Override
    public void channelRegistered(ChannelHandlerContext context) {
      context.fireChannelRegistered();
      if (destination != null) {
        serveHttp(destination, context);
      } else if (handingOver && !context.isRemoved()) {
        context.pipeline().remove(this);
      }
    }

    /** A reset, or a failed handshake, which {@link NodeTls} logs. */
    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }
  }
}

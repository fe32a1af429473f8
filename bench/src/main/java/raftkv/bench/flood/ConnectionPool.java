package raftkv.bench.flood;

import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObjectAggregator;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseDecoder;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutHandler;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.address.NodeAddress;

/** Persistent HTTP/1.1 connections to one node, one per request in flight, all on one thread. */
final class ConnectionPool implements AutoCloseable {
  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final MultiThreadIoEventLoopGroup group =
      new MultiThreadIoEventLoopGroup(
          1, new DefaultThreadFactory("bench-loop", true), NioIoHandler.newFactory());
  private final EventLoop loop = group.next();
  private final ArrayDeque<Connection> idle = new ArrayDeque<>();
  private final String endpoint;
  private final NodeAddress address;
  private final int timeoutSeconds;
  private final String timeoutHeader;

  ConnectionPool(String endpoint, int timeoutSeconds) {
    this.timeoutSeconds = timeoutSeconds;
    this.timeoutHeader = "\r\nGrpc-Timeout: " + timeoutSeconds + "S";
    this.endpoint = endpoint;
    this.address = NodeAddress.parse(endpoint);
  }

  /** Sends a request with an ASCII body. Thread-safe; the receiver runs on the pool's thread. */
  void post(String path, String body, Consumer<Status.Code> receiver) {
    if (!loop.inEventLoop()) {
      loop.execute(() -> post(path, body, receiver));
      return;
    }
    String head =
        "POST " + path + " HTTP/1.1\r\nHost: " + endpoint + timeoutHeader + "\r\nContent-Length: ";
    String request = head + body.length() + "\r\n\r\n" + body;
    Connection reused = idle.poll();
    Connection connection = reused == null ? new Connection() : reused;
    connection.waiting = receiver;
    if (reused == null) {
      connection.open(request);
    } else {
      connection.send(request);
    }
  }

  @Override
  public void close() {
    var _ = group.shutdownGracefully(0, 0, TimeUnit.MILLISECONDS);
  }

  private final class Connection extends SimpleChannelInboundHandler<FullHttpResponse> {
    private final Channel channel = new NioSocketChannel();
    private @Nullable Consumer<Status.Code> waiting;

    void open(String request) {
      channel
          .pipeline()
          .addLast(
              new ReadTimeoutHandler(timeoutSeconds),
              new HttpResponseDecoder(),
              new HttpObjectAggregator(MAX_RESPONSE_BYTES));
      var _ =
          new Bootstrap()
              .group(loop)
              .channelFactory((ChannelFactory<Channel>) () -> channel)
              .handler(this)
              .connect(address.host(), address.port())
              .addListener(connected -> {
                if (connected.isSuccess()) {
                  send(request);
                } else {
                  finish(Status.Code.UNAVAILABLE);
                }
              });
    }

    void send(String request) {
      byte[] bytes = request.getBytes(StandardCharsets.US_ASCII);
      var _ = channel.writeAndFlush(Unpooled.wrappedBuffer(bytes), channel.voidPromise());
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, FullHttpResponse response) {
      idle.add(this);
      finish(
          switch (response.status().code()) {
            case 200 -> Status.Code.OK;
            case 429 -> Status.Code.RESOURCE_EXHAUSTED;
            default -> Status.Code.UNAVAILABLE;
          });
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      idle.remove(this);
      finish(Status.Code.UNAVAILABLE);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      var _ = context.close();
    }

    private void finish(Status.Code code) {
      Consumer<Status.Code> receiver = waiting;
      waiting = null;
      if (receiver != null) {
        receiver.accept(code);
      }
    }
  }
}

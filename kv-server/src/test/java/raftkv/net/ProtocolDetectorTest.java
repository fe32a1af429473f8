package raftkv.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.ByteToMessageDecoder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import raftkv.net.http.Exchange;
import raftkv.net.http.HttpHandler;
import raftkv.net.http.HttpLimits;
import raftkv.net.http.HttpServer;
import raftkv.net.http.Request;
import raftkv.net.inbound.Http1Call;
import raftkv.net.inbound.InboundControl;
import raftkv.net.inbound.InboundLimits;
import raftkv.ports.ConnectionLimit.CallKind;

/** The shared port on NIO, with an echo in place of gRPC. */
@Timeout(60)
class ProtocolDetectorTest {

  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final InboundControl inbound =
      new InboundControl(new InboundLimits(4, 16, 1 << 20, 1 << 20, 1, 1 << 20), reason -> {});
  private final Connections connections =
      new Connections(new RateLimitedLog(() -> 0), null, inbound);
  private final CompletableFuture<Channel> served = new CompletableFuture<>();
  private Socket client;
  private int port;

  @BeforeEach
  void open() {
    HttpServer http = new HttpServer(HttpLimits.CLIENTS, new Unanswered(), thread, () -> 0);
    Channel listener =
        new ServerBootstrap()
            .group(thread)
            .channel(NioServerSocketChannel.class)
            .handler(
                initializer(
                    connections, new ProtocolDetector(inbound, http, thread::next, thread::next)))
            .childHandler(initializer(new Echo()))
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();
    port = ((InetSocketAddress) listener.localAddress()).getPort();
  }

  @AfterEach
  void close() throws IOException {
    if (client != null) {
      client.close();
    }
    thread.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(5_000);
  }

  @Test
  void http2GetsEveryByteAndKeepsNoDetector() throws Exception {
    connect();
    for (String part : List.of("P", "RI", " * HTTP/2.0")) {
      client.getOutputStream().write(part.getBytes(StandardCharsets.US_ASCII));
    }
    assertThat(client.getInputStream().readNBytes(14)).asString().isEqualTo("PRI * HTTP/2.0");
    client.getOutputStream().write('!');

    assertThat(client.getInputStream().read()).isEqualTo('!');
    assertThat(served.get().pipeline().get(ByteToMessageDecoder.class)).isNull();
  }

  @Test
  void http1CountsAsAClientAndHasTcpKeepAlive() throws Exception {
    request();

    assertThat(served.get().config().getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
    assertThat(thread.submit(connections::clients).get()).isEqualTo(1);
  }

  @Test
  void http1AboveTheConnectionLimitIsClosed() throws Exception {
    connections.limitClients(0, "raise it");
    request();

    assertThat(client.getInputStream().read()).isEqualTo(-1);
  }

  @Test
  void http1StreamsCountAgainstTheNodesLimit() {
    List<Http1Call> calls =
        Stream.generate(() -> new Http1Call(inbound, new EmbeddedChannel(), () -> {}))
            .limit(5)
            .toList();
    calls.subList(0, 4).forEach(call -> assertThat(call.admit(CallKind.LONG_LIVED, null)).isNull());

    assertThat(calls.get(4).admit(CallKind.LONG_LIVED, null))
        .asString()
        .contains("this node allows 4");
    calls.get(0).end();
    assertThat(calls.get(4).admit(CallKind.LONG_LIVED, null)).isNull();
  }

  private void connect() throws IOException {
    client = new Socket(InetAddress.getLoopbackAddress(), port);
    client.setTcpNoDelay(true);
    client.setSoTimeout(30_000);
  }

  private void request() throws IOException {
    connect();
    client
        .getOutputStream()
        .write("GET / HTTP/1.1\r\nHost: a\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
  }

  private static ChannelInitializer<Channel> initializer(ChannelInboundHandlerAdapter... handlers) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel channel) {
        channel.pipeline().addLast(handlers);
      }
    };
  }

  private final class Echo extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      served.complete(context.channel());
      var _ = context.writeAndFlush(bytes);
    }
  }

  private final class Unanswered implements HttpHandler {
    @Override
    public void handle(Request request, Exchange exchange) {
      served.complete(exchange.channel());
    }

    @Override
    public void reject(int status, String reason, Exchange exchange) {
      served.completeExceptionally(new AssertionError(reason));
    }
  }
}

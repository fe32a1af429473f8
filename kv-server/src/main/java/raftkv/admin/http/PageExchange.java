package raftkv.admin.http;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.FullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpHeaders;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;

/** Responds to the first request of a connection, and then closes it. */
final class PageExchange extends SimpleChannelInboundHandler<FullHttpRequest> {
  private static final Logger LOG = LogManager.getLogger("raftkv.http");

  private final RequestCheck check;
  private final MonitoringPages pages;
  private final Executor executor;
  private final BooleanSupplier isTrusted;
  private boolean received;

  PageExchange(
      RequestCheck check, MonitoringPages pages, Executor executor, BooleanSupplier isTrusted) {
    this.check = check;
    this.pages = pages;
    this.executor = executor;
    this.isTrusted = isTrusted;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, FullHttpRequest request) {
    if (received) {
      return;
    }
    received = true;
    // The codec would queue an entry for each further request.
    context.channel().config().setAutoRead(false);
    String path = pathOf(request);
    HttpHeaders headers = request.headers();
    Answer refusal =
        check.refuse(request.method().name(), headers.get("Host"), headers.get("Origin"));
    if (path == null) {
      send(context, Answer.plain(400, "malformed request"));
    } else if (refusal != null) {
      send(context, refusal);
    } else if (!MonitoringPages.isOpen(path) && !isTrusted.getAsBoolean()) {
      send(context, Answer.plain(403, "this page needs a certificate of the cluster"));
    } else {
      executor.execute(() -> send(context, render(path)));
    }
  }

  /** Returns null if the request is malformed. */
  private static @Nullable String pathOf(HttpRequest request) {
    try {
      return request.decoderResult().isSuccess() ? new URI(request.uri()).getPath() : null;
    } catch (URISyntaxException malformed) {
      return null;
    }
  }

  private Answer render(String path) {
    try {
      return pages.answer(path);
    } catch (RuntimeException failure) {
      LOG.error("cannot render {}", path, failure);
      return Answer.plain(500, "internal error; see the node's log");
    }
  }

  /** The codec omits the body of a response to HEAD. */
  private static void send(ChannelHandlerContext context, Answer answer) {
    byte[] body = answer.text().getBytes(StandardCharsets.UTF_8);
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.valueOf(answer.status()),
            Unpooled.wrappedBuffer(body));
    response
        .headers()
        .set("Content-Type", answer.type() + "; charset=utf-8")
        .setInt("Content-Length", body.length)
        .set("Content-Security-Policy", Html.POLICY)
        .set("X-Content-Type-Options", "nosniff")
        .set("Cache-Control", "no-store")
        .set("Connection", "close");
    if (answer.status() == 405) {
      response.headers().set("Allow", "GET, HEAD");
    }
    var unused = context.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  /** A broken connection, a failed handshake, or a full executor queue. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("closing the connection from {}", context.channel().remoteAddress(), cause);
    var unused = context.close();
  }
}

package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.ChannelInputShutdownEvent;
import io.grpc.netty.shaded.io.netty.channel.socket.DuplexChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.DecoderException;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.grpc.netty.shaded.io.netty.handler.codec.http.TooLongHttpLineException;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.net.inbound.ClientLane;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.Http1Reservation;
import raftkv.raft.Check;

/**
 * One HTTP/1.1 connection. It serves one request at a time, and keeps reading meanwhile to notice
 * when the client leaves.
 *
 * <pre>
 *   idle --first byte--&gt; receiving --last byte--&gt; responding --written--&gt; idle, or closed
 * </pre>
 *
 * <p>A large request pauses, with its timer stopped, until it has a reservation.
 *
 * <p>After a rejected or pipelined request, all input is discarded and the connection ends with the
 * current response.
 */
final class HttpConnection extends ChannelDuplexHandler implements Dismissal.Protocol {

  private static final Logger LOG = LogManager.getLogger("raftkv.http");

  private final HttpLimits limits;
  private final HttpHandler handler;
  private final RequestBody.Budget budget;
  private final LongSupplier wallMillis;
  private final Channel channel;
  private @Nullable ResponseWriter writer;
  private @Nullable Incoming incoming;
  private @Nullable Exchange exchange;
  private boolean receiving;
  private boolean discarding;
  private boolean keepAlive;
  private boolean paused;

  /** The head of the request being received. It shapes the response, even a rejection. */
  private @Nullable HttpRequest unanswered;

  /** Handles a request whose last bytes had already been read when it paused. */
  private @Nullable Runnable deferred;

  /** The start of the current state, or the last progress of the response. */
  private long sinceNanos;

  private record Incoming(Request head, RequestBody body) {}

  HttpConnection(
      Channel channel,
      HttpLimits limits,
      HttpHandler handler,
      RequestBody.Budget budget,
      LongSupplier wallMillis) {
    this.channel = channel;
    this.limits = limits;
    this.handler = handler;
    this.budget = budget;
    this.wallMillis = wallMillis;
    this.keepAlive = limits.keepAlive();
    restartTimer();
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    writer = new ResponseWriter(context, this::onWritten);
  }

  private ResponseWriter writer() {
    return Check.present(writer, "the handler is in a pipeline");
  }

  boolean isDiscarding() {
    return discarding;
  }

  /** Called when bytes arrive, even if they do not complete a line. */
  void onBytes() {
    if (!receiving && exchange == null) {
      receiving = true;
      restartTimer();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (exchange != null) {
        discardInput();
      } else if (!discarding) {
        read((HttpObject) message);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void read(HttpObject part) {
    if (part instanceof HttpRequest head) {
      unanswered = head;
    }
    Throwable cause = part.decoderResult().cause();
    if (cause instanceof TooLongHttpHeaderException) {
      reject(431, "the headers exceed " + limits.headerBytes() + " bytes");
    } else if (cause instanceof TooLongHttpLineException && part instanceof HttpRequest) {
      reject(414, "the request line exceeds " + limits.headerBytes() + " bytes");
    } else if (part.decoderResult().isFailure()) {
      reject(400, "malformed HTTP request");
    } else if (part instanceof HttpRequest head) {
      readHead(head);
    } else {
      readBody(Check.present(incoming, "a body follows its head"), (HttpContent) part);
    }
  }

  private void readHead(HttpRequest head) {
    if (head.protocolVersion().majorVersion() != 1) {
      reject(505, "only HTTP/1.0 and HTTP/1.1 are supported");
      return;
    }
    if (head.protocolVersion().minorVersion() > 1) {
      head.setProtocolVersion(HttpVersion.HTTP_1_1);
    }
    if (!RequestDecoder.hasValidHost(head)) {
      reject(400, "the Host header is missing, repeated or malformed");
      return;
    }
    Request request = RequestDecoder.requestOf(head);
    long length = HttpUtil.getContentLength(head, -1L);
    if (request == null || !RequestDecoder.hasClearFraming(head)) {
      reject(400, "malformed HTTP request");
    } else if (length > limits.bodyBytes()) {
      rejectAsTooLarge();
    } else {
      int maxBytes = length < 0 ? limits.bodyBytes() : (int) length;
      incoming = new Incoming(request, new RequestBody(budget, maxBytes));
      pauseUntilGranted(incoming.body().reserveIfLarge(length, channel.eventLoop()));
      keepAlive &=
          head.protocolVersion().equals(HttpVersion.HTTP_1_1) && HttpUtil.isKeepAlive(head);
      if (HttpUtil.is100ContinueExpected(head)) {
        writer().add(Content.of("HTTP/1.1 100 Continue\r\n\r\n"));
      }
    }
  }

  private void readBody(Incoming request, HttpContent part) {
    if (request.body().size() + part.content().readableBytes() > limits.bodyBytes()) {
      rejectAsTooLarge();
    } else if (!request.body().tryAppend(part.content())) {
      reject(429, "too many large requests are being received; try again");
    } else if (part instanceof LastHttpContent) {
      handle(request.head(), beginResponse(request.body()));
    } else {
      pauseUntilGranted(request.body().reserveIfLarge(request.body().size(), channel.eventLoop()));
    }
  }

  private void handle(Request request, Exchange begun) {
    if (paused) {
      deferred = () -> handler.handle(request, begun);
    } else {
      handler.handle(request, begun);
    }
  }

  private void pauseUntilGranted(@Nullable Http1Reservation reservation) {
    if (reservation != null && !reservation.isGranted()) {
      paused = true;
      channel.config().setAutoRead(false);
      reservation.onGranted(() -> channel.eventLoop().execute(this::resume));
    }
  }

  private void resume() {
    if (!paused || !channel.isActive()) {
      return;
    }
    paused = false;
    channel.config().setAutoRead(true);
    restartTimer();
    Runnable complete = deferred;
    deferred = null;
    if (complete != null) {
      complete.run();
    }
  }

  private Exchange beginResponse(@Nullable RequestBody body) {
    Exchange begun = new Exchange(channel, writer(), () -> keepAlive, wallMillis, unanswered, body);
    unanswered = null;
    exchange = begun;
    incoming = null;
    receiving = false;
    restartTimer();
    return begun;
  }

  private void rejectAsTooLarge() {
    reject(413, "the request body exceeds " + limits.bodyBytes() + " bytes");
  }

  private void reject(int status, String reason) {
    discardInput();
    resume();
    handler.reject(status, reason, beginResponse(null));
  }

  private void discardInput() {
    discarding = true;
    keepAlive = false;
    if (incoming != null) {
      incoming.body().release();
      incoming = null;
    }
  }

  private void onWritten() {
    Exchange current = exchange;
    if (current == null) {
      return;
    }
    restartTimer();
    if (!current.isComplete()) {
      current.notifyWritten();
      return;
    }
    exchange = null;
    current.end(true);
    if (discarding && !current.hasInputEnded()) {
      linger();
    } else if (!keepAlive) {
      var _ = channel.close();
    }
  }

  /** Ends only the output. Closing with input in flight resets, which can destroy the response. */
  private void linger() {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls != null) {
      var _ = tls.closeOutbound();
    } else {
      var _ = channel instanceof DuplexChannel duplex ? duplex.shutdownOutput() : channel.close();
    }
  }

  /** Enforces the time limits. A call that has nothing to send may stay open indefinitely. */
  void checkTimeouts() {
    if (paused || ClientLane.isWaiting(channel) || (exchange != null && writer().isDrained())) {
      restartTimer();
      return;
    }
    Duration limit =
        exchange == null && (receiving || discarding) ? limits.receive() : limits.idle();
    if (nowNanos() - sinceNanos < limit.toNanos()) {
      return;
    }
    if (receiving) {
      reject(408, "the request did not arrive within " + limits.receive().toSeconds() + " s");
    } else {
      writer().abort();
    }
  }

  private void restartTimer() {
    sinceNanos = nowNanos();
  }

  private long nowNanos() {
    return channel.eventLoop().ticker().nanoTime();
  }

  /** HTTP/1.1 can say so only in a response, so an idle connection stays for one more request. */
  @Override
  public void announceEnd() {
    keepAlive = false;
  }

  @Override
  public boolean hasCalls() {
    return exchange != null || receiving || ClientLane.isWaiting(channel);
  }

  /** Closes gracefully, as gRPC's handler does: the current request still gets its response. */
  @Override
  public void close(ChannelHandlerContext context, ChannelPromise closed) {
    keepAlive = false;
    if (exchange == null && !receiving) {
      var _ = context.close(closed);
    } else {
      var _ = channel.closeFuture().addListener(done -> closed.trySuccess());
    }
  }

  /**
   * The client has closed the connection, or only its own half, as {@code nc -N} does. The two look
   * the same, so it still gets a response, but no work waits for it.
   */
  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (!(event instanceof ChannelInputShutdownEvent)) {
      context.fireUserEventTriggered(event);
    } else if (exchange == null) {
      writer().abort();
    } else {
      keepAlive = false;
      exchange.endInput();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    discardInput();
    writer().abort();
    Exchange current = exchange;
    exchange = null;
    if (current != null) {
      current.end(false);
    }
  }

  /** A broken connection, a failed handshake, or a handler that has thrown. */
  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof DecoderException) {
      LOG.debug("closing the connection from {}", channel.remoteAddress(), cause);
    } else {
      LOG.error("closing the connection from {}", channel.remoteAddress(), cause);
    }
    writer().abort();
  }
}

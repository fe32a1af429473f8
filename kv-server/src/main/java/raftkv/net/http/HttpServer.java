package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.net.inbound.Dismissal;
import raftkv.net.inbound.InboundControl;

/** The HTTP connections of one port. */
public final class HttpServer {

  private static final int CHECK_SECONDS = 1;

  private final HttpLimits limits;
  private final HttpHandler handler;
  private final RequestBody.Budget budget;
  private final ScheduledExecutorService thread;
  private final LongSupplier wallMillis;
  private final Map<Channel, HttpConnection> connections = new HashMap<>();

  /** Creates the server for connections that run on this thread. */
  public HttpServer(
      HttpLimits limits,
      HttpHandler handler,
      ScheduledExecutorService thread,
      LongSupplier wallMillis) {
    this(limits, handler, thread, wallMillis, null);
  }

  /** Creates a server whose large requests wait for memory from {@code inbound}. */
  public HttpServer(
      HttpLimits limits,
      HttpHandler handler,
      ScheduledExecutorService thread,
      LongSupplier wallMillis,
      @Nullable InboundControl inbound) {
    this(
        limits,
        new RequestBody.Budget(limits.bufferedBytes(), inbound),
        handler,
        thread,
        wallMillis);
  }

  private HttpServer(
      HttpLimits limits,
      RequestBody.Budget budget,
      HttpHandler handler,
      ScheduledExecutorService thread,
      LongSupplier wallMillis) {
    this.limits = limits;
    this.thread = thread;
    this.handler = handler;
    this.wallMillis = wallMillis;
    this.budget = budget;
    var _ =
        thread.scheduleWithFixedDelay(
            this::checkTimeouts, CHECK_SECONDS, CHECK_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns a server on the same thread that shares this one's memory for requests. */
  public HttpServer forAnotherPort(HttpHandler other) {
    return new HttpServer(limits, budget, other, thread, wallMillis);
  }

  /** Serves HTTP on a connection, after the handlers that it already has. */
  public void serve(Channel channel) {
    HttpConnection connection = new HttpConnection(channel, limits, handler, budget, wallMillis);
    channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    channel.pipeline().addLast(new RequestDecoder(limits, connection), connection);
    Dismissal.register(channel, connection);
    connections.put(channel, connection);
    var _ = channel.closeFuture().addListener(closed -> connections.remove(channel));
  }

  private void checkTimeouts() {
    List.copyOf(connections.values()).forEach(HttpConnection::checkTimeouts);
  }
}

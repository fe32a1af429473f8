package raftkv.api.json;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.net.http.Exchange;
import raftkv.net.http.RequestBody;
import raftkv.net.inbound.Http1Call;
import raftkv.net.inbound.Http1Reservation;
import raftkv.net.inbound.WireRequest;

/**
 * An HTTP request as a gRPC call. It keeps gRPC's contract with the handler: callbacks never nest,
 * requests arrive only on demand, and the last callback is either {@code onComplete} or {@code
 * onCancel}. Owned by the loop, except that a worker may send a message.
 */
final class JsonCall<Q, A> extends ServerCall<Q, A> implements Exchange.Listener {

  static final Status CLIENT_LEFT =
      Status.CANCELLED.withDescription("the client closed the connection before the response");

  private static final Logger LOG = LogManager.getLogger("raftkv.http");

  private final Endpoint<Q, A> endpoint;
  private final Exchange exchange;
  private final RequestBody body;
  private final CallHeaders headers;
  private final Attributes attributes;
  private final Context.CancellableContext context;
  private final ServerStreamTracer tracer;
  private final Http1Call admission;
  private final JsonResponse response;
  private final ArrayDeque<byte[]> requests;
  private ServerCall.Listener<Q> handler = new ServerCall.Listener<>() {};
  private long demand;
  private int delivered;
  private int sent;
  private boolean deliveryDue;
  private boolean halfClosed;
  private volatile boolean cancelled;

  /** Null until the call is closed. */
  private @Nullable Status status;

  /**
   * Creates the call. It releases its body once the handler has read it. Only a large unary call
   * keeps it until it ends, with the reservation that makes further large requests wait.
   */
  JsonCall(
      Gateway.Node node,
      Endpoint<Q, A> endpoint,
      Exchange exchange,
      CallHeaders headers,
      RequestBody body,
      List<byte[]> requests) {
    Channel channel = exchange.channel();
    Long timeout = headers.timeoutNanos();
    this.endpoint = endpoint;
    this.exchange = exchange;
    this.body = body;
    this.headers = headers;
    this.requests = new ArrayDeque<>(requests);
    this.attributes = node.methods().attributes(channel.localAddress(), channel.remoteAddress());
    this.context =
        timeout == null
            ? Context.ROOT.withCancellation()
            : Context.ROOT.withDeadlineAfter(timeout, TimeUnit.NANOSECONDS, channel.eventLoop());
    this.tracer =
        node.metrics()
            .newServerStreamTracer(
                endpoint.method().getMethodDescriptor().getFullMethodName(), headers.metadata());
    this.admission = new Http1Call(node.inbound(), exchange.channel(), exchange::abort);
    this.response = new JsonResponse(exchange, node.worker(), endpoint.streamsResponses());
  }

  void start() {
    exchange.listen(this);
    tracer.serverCallStarted(new Info());
    deliveryDue = true;
    ServerCallHandler<Q, A> guarded = endpoint.method().getServerCallHandler();
    admission.start(() -> callHandler(() -> handler = guarded.startCall(this, headers.metadata())));
    if (!admission.isShort()) {
      body.releaseReservation();
    }
    if (headers.timeoutNanos() != null) {
      Status late = Status.DEADLINE_EXCEEDED.withDescription("context deadline exceeded");
      context.addListener(expired -> fail(late), exchange::execute);
    }
    notifyIfReady();
    deliver();
  }

  private void deliver() {
    while (status == null && demand > 0 && !requests.isEmpty()) {
      byte[] wire = requests.remove();
      demand--;
      tracer.inboundMessageRead(delivered++, wire.length, wire.length);
      callHandler(
          () -> handler.onMessage(getMethodDescriptor().parseRequest(new WireRequest(wire))));
    }
    deliveryDue = false;
    if (status == null && requests.isEmpty() && !halfClosed) {
      halfClosed = true;
      if (endpoint.streamsResponses() || body.size() <= Http1Reservation.EXEMPT_BYTES) {
        body.release();
      }
      callHandler(handler::onHalfClose);
    }
  }

  private void notifyIfReady() {
    if (isReady()) {
      callHandler(handler::onReady);
    }
  }

  private void callHandler(Runnable callback) {
    try {
      context.run(callback);
    } catch (RuntimeException failure) {
      LOG.error("{} failed", getMethodDescriptor().getFullMethodName(), failure);
      fail(Status.UNKNOWN.withDescription("internal error; see the node's log"));
    }
  }

  /** Responds with an error of the transport. The handler sees a cancelled call. */
  private void fail(Status error) {
    if (status == null) {
      cancelled = true;
      close(error, new Metadata());
    }
  }

  @Override
  public void onWritten() {
    admission.progressed();
    notifyIfReady();
  }

  @Override
  public void onInputEnded() {
    fail(CLIENT_LEFT);
  }

  @Override
  public void onEnd(boolean complete) {
    if (status == null) {
      status = Status.CANCELLED;
    }
    if (!complete) {
      cancelled = true;
    }
    body.release();
    response.discard();
    admission.end();
    tracer.streamClosed(complete ? status : Status.CANCELLED);
    callHandler(cancelled ? handler::onCancel : handler::onComplete);
    context.cancel(null);
  }

  @Override
  public void request(int count) {
    demand += count;
    if (!deliveryDue && !requests.isEmpty()) {
      deliveryDue = true;
      exchange.execute(this::deliver);
    }
  }

  /** The HTTP status depends on what follows, and response metadata is not passed on. */
  @Override
  public void sendHeaders(Metadata responseHeaders) {}

  @Override
  public void sendMessage(A message) {
    if (cancelled) {
      return;
    }
    JsonMessage json = endpoint.serialize(message, exchange.channel().alloc());
    if (exchange.channel().eventLoop().inEventLoop()) {
      send(json);
    } else {
      exchange.execute(() -> send(json));
    }
  }

  private void send(JsonMessage json) {
    if (status == null) {
      tracer.outboundMessageSent(sent++, json.wireBytes(), json.wireBytes());
      response.send(json);
    } else {
      json.release();
    }
  }

  @Override
  public void close(Status result, Metadata trailers) {
    if (status == null) {
      status = result;
      response.finish(result.isOk() ? null : JsonError.of(result, trailers, endpoint.isNative()));
    }
  }

  @Override
  public boolean isReady() {
    return status == null && response.isDrained();
  }

  @Override
  public boolean isCancelled() {
    return cancelled;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return endpoint.method().getMethodDescriptor();
  }

  /** The call as the metrics see it. */
  private final class Info extends ServerStreamTracer.ServerCallInfo<Q, A> {
    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return JsonCall.this.getMethodDescriptor();
    }

    @Override
    public Attributes getAttributes() {
      return attributes;
    }

    @Override
    public @Nullable String getAuthority() {
      return null;
    }
  }
}

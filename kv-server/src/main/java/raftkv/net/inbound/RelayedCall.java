package raftkv.net.inbound;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufOutputStream;
import io.grpc.netty.shaded.io.netty.buffer.CompositeByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.raft.Bytes;

/**
 * A call of the client port as its guards and handler see it. This half is owned by the loop, so
 * the call changes only between two of the loop's tasks, as one on {@code --port} does. {@link
 * Transport} is owned by the I/O thread. Neither half reads a field that the other one writes.
 *
 * <p>Messages cross as bytes. A parsed request can take thirty times its size, so only the loop
 * parses, one request at a time. A response with large values is serialized by its sender, because
 * they are readable only there, and into direct memory, where the outbound budget counts it. A
 * {@link DeferrableResponse} without such values is left to the I/O thread.
 */
final class RelayedCall<Q, A> extends ServerCall<Q, A> implements StartingCall {
  /**
   * How far a stream of requests is read before its handler asks. Otherwise each request would wait
   * for a round trip between the threads, and later calls of the connection would overtake it.
   */
  private static final int READ_AHEAD_BYTES = 16 << 10;

  /** The part of that which the limit on streams covers. */
  private static final int UNCOUNTED_BYTES = 4 << 10;

  /** What a message takes besides its bytes. Empty ones must count too. */
  private static final int MESSAGE_BYTES = 64;

  /** What a new call and its headers count while they wait for the loop. */
  private static final int HEADER_BYTES = 3 << 10;

  /** The outbound budget does not count a response of this size. */
  private static final int SMALL_BYTES = 1 << 10;

  /** A larger response would keep an I/O thread from its other connections. */
  private static final int MAX_DEFERRED_BYTES = 1 << 20;

  /** gRPC's default. */
  private static final int READY_THRESHOLD_BYTES = 32 << 10;

  private static final Logger LOG = LogManager.getLogger(Relay.class);

  private final ServerMethodDefinition<Q, A> method;
  private final Relay.Link link;
  private final Transport transport;
  private final boolean hasOneRequest;
  private final boolean isUnary;
  private final Context context = Context.current();
  private final Attributes attributes;
  private final ByteBufAllocator allocator;
  private final long startDelayNanos;

  private final ArrayDeque<Arrived> requests = new ArrayDeque<>(1);
  private long arrivalNanos;
  private Listener<Q> handler = AbortableCall.ignoring();
  private @Nullable Excess exceeded;
  private @Nullable Runnable reject;
  private Runnable onProgress = () -> {};
  private Consumer<String> onOversized = why -> {};
  private long demand;
  private boolean isDelivering;
  private boolean isHalfCloseDue;
  private long unsentBytes;
  private int readyThreshold = READY_THRESHOLD_BYTES;
  private boolean isClosed;
  private boolean hasEnded;

  /** Also read by a worker that sends a response. */
  private volatile boolean isCancelled;

  /** Called on the I/O thread, while the call's headers are read. */
  RelayedCall(
      ServerMethodDefinition<Q, A> method,
      ServerCall<InputStream, InputStream> call,
      InboundCall stream,
      Relay.Link link,
      boolean isUnary) {
    this.method = method;
    this.link = link;
    this.transport = new Transport(call, stream);
    this.hasOneRequest = method.getMethodDescriptor().getType().clientSendsOneMessage();
    this.isUnary = isUnary;
    this.attributes = call.getAttributes();
    this.allocator = stream.connection.allocator();
    this.startDelayNanos = stream.startDelayNanos();
  }

  /** Counts the call, and sends it to the loop. Called on the I/O thread. */
  Listener<InputStream> start(InboundControl inbound, CallKind kind, Metadata headers) {
    Excess verdict = transport.open(kind);
    link.toLoop(() -> startHandler(inbound, verdict, headers), HEADER_BYTES);
    transport.askForMore();
    return transport;
  }

  private void startHandler(InboundControl inbound, @Nullable Excess verdict, Metadata headers) {
    exceeded = verdict;
    ServerCallHandler<Q, A> guarded = method.getServerCallHandler();
    inbound.whileStarting(
        this, () -> callHandler(() -> handler = guarded.startCall(this, headers)));
    if (!isUnary && isReady()) {
      callHandler(handler::onReady);
    }
  }

  private void callHandler(Runnable callback) {
    try {
      context.run(callback);
    } catch (RuntimeException failure) {
      LOG.error("{} failed", getMethodDescriptor().getFullMethodName(), failure);
      close(Status.UNKNOWN.withDescription("internal error; see the node's log"), new Metadata());
    }
  }

  private void onRequest(Arrived request) {
    requests.add(request);
    deliver();
  }

  private void onRequestsEnded() {
    isHalfCloseDue = true;
    deliver();
  }

  private void deliver() {
    isDelivering = true;
    while (demand > 0 && !requests.isEmpty() && !hasEnded) {
      demand--;
      Arrived next = requests.remove();
      arrivalNanos = next.nanos;
      InputStream request = next.request.open();
      callHandler(() -> handler.onMessage(getMethodDescriptor().parseRequest(request)));
    }
    isDelivering = false;
    if (isHalfCloseDue && requests.isEmpty() && !hasEnded) {
      isHalfCloseDue = false;
      callHandler(handler::onHalfClose);
    }
  }

  private void onWritten(long bytes) {
    boolean wasReady = isReady();
    unsentBytes -= bytes;
    if (!wasReady && isReady()) {
      callHandler(handler::onReady);
    }
  }

  private void onEnd(boolean isComplete) {
    if (hasEnded) {
      return;
    }
    hasEnded = true;
    isCancelled = !isComplete;
    requests.clear();
    callHandler(isComplete ? handler::onComplete : handler::onCancel);
  }

  private void onDropped() {
    if (reject != null) {
      callHandler(reject);
    }
  }

  @Override
  public void request(int count) {
    demand += count;
    if (!hasOneRequest) {
      link.toIo(() -> transport.onDemand(count));
    }
    if (!isDelivering && !requests.isEmpty()) {
      // Callbacks never nest.
      isDelivering = true;
      link.later(this::deliver);
    }
  }

  @Override
  public void sendHeaders(Metadata headers) {
    link.onLoop(() -> {
      if (!isClosed) {
        link.toIo(() -> transport.call.sendHeaders(headers));
      }
    });
  }

  /** May be called on a worker. */
  @Override
  public void sendMessage(A message) {
    if (isCancelled) {
      return;
    }
    try {
      InputStream source = getMethodDescriptor().streamResponse(message);
      int bytes = source.available();
      boolean isDeferred =
          bytes <= MAX_DEFERRED_BYTES
              && source instanceof DeferrableResponse deferrable
              && deferrable.isSelfContained();
      InputStream response = isDeferred ? source : Response.of(source, allocator);
      link.onLoop(() -> send(response, MESSAGE_BYTES + bytes));
    } catch (IOException | RuntimeException failure) {
      LOG.warn("cannot serialize a response", failure);
      link.onLoop(this::reset);
    }
  }

  private void send(InputStream response, int bytes) {
    if (isClosed) {
      Response.free(response);
    } else {
      unsentBytes += bytes;
      link.toIo(() -> transport.send(response, bytes));
    }
  }

  /**
   * A call with one small response ends at once. It has no memory to release when that has left, so
   * the I/O thread need not wake the loop again.
   */
  @Override
  public void close(Status status, Metadata trailers) {
    // gRPC would log that the response of a cancelled call is missing.
    if (isClosed || hasEnded) {
      return;
    }
    isClosed = true;
    boolean endsNow = isUnary && unsentBytes <= SMALL_BYTES;
    link.toIo(() -> transport.close(status, trailers, endsNow));
    if (endsNow) {
      link.later(() -> onEnd(true));
    }
  }

  @Override
  public boolean isReady() {
    return !isClosed && !hasEnded && unsentBytes < readyThreshold;
  }

  @Override
  public void setOnReadyThreshold(int bytes) {
    readyThreshold = bytes;
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }

  @Override
  public Attributes getAttributes() {
    return attributes;
  }

  @Override
  public MethodDescriptor<Q, A> getMethodDescriptor() {
    return method.getMethodDescriptor();
  }

  /** The I/O thread has counted the call already, before any of its data arrived. */
  @Override
  public @Nullable Excess admit(CallKind kind, @Nullable Runnable rejectCall) {
    reject = rejectCall;
    return exceeded;
  }

  @Override
  public void onProgress(Runnable action) {
    onProgress = action;
  }

  @Override
  public void onOversizedRequest(Consumer<String> action) {
    onOversized = action;
  }

  @Override
  public long startDelayNanos() {
    return startDelayNanos;
  }

  @Override
  public long takeQueuedNanos() {
    return link.nowNanos() - arrivalNanos;
  }

  /** A response crosses only when it is complete. */
  @Override
  public void flush() {}

  @Override
  public void write(Bytes part, Runnable written) {
    unsentBytes += part.length();
    link.toIo(() -> transport.stream.write(part, () -> link.toLoop(written)));
  }

  @Override
  public void reset() {
    isClosed = true;
    link.toIo(transport.stream::reset);
  }

  /** The half that gRPC talks to. Owned by the I/O thread. */
  private final class Transport extends Listener<InputStream> {
    final ServerCall<InputStream, InputStream> call;
    final InboundCall stream;

    /** The sizes of the requests that have crossed before the handler asked for them. */
    private final ArrayDeque<Integer> ahead = new ArrayDeque<>(0);

    private int aheadBytes;

    /** The requests that the handler has asked for, and that have not arrived. */
    private long wanted;

    private boolean hasAsked;
    private long unreportedBytes;
    private boolean hasEndedOnLoop;

    Transport(ServerCall<InputStream, InputStream> call, InboundCall stream) {
      this.call = call;
      this.stream = stream;
    }

    /** Returns null if the call is admitted, otherwise the limit that it exceeds. */
    @Nullable Excess open(CallKind kind) {
      call.setOnReadyThreshold(1);
      stream.onProgress(() -> link.toLoop(() -> onProgress.run()));
      stream.onOversizedRequest(
          why -> link.toLoop(() -> callHandler(() -> onOversized.accept(why))));
      return stream.admit(
          kind, hasOneRequest ? () -> link.toLoop(RelayedCall.this::onDropped) : null);
    }

    void askForMore() {
      if (!hasAsked && (wanted > 0 || aheadBytes < READ_AHEAD_BYTES)) {
        hasAsked = true;
        // As gRPC's own stubs do, so that it notices and refuses a second request.
        call.request(hasOneRequest ? 2 : 1);
      }
    }

    @Override
    public void onMessage(InputStream message) {
      Request request = Request.of(message);
      int bytes = request.bytes.length;
      Arrived arrived = new Arrived(request, stream.arrivals.take());
      link.toLoop(() -> onRequest(arrived), bytes);
      if (hasOneRequest) {
        return;
      }
      if (wanted > 0) {
        wanted--;
      } else {
        ahead.add(MESSAGE_BYTES + bytes);
        addAhead(MESSAGE_BYTES + bytes);
      }
      hasAsked = false;
      askForMore();
    }

    void onDemand(int count) {
      wanted += count;
      for (; wanted > 0 && !ahead.isEmpty(); wanted--) {
        addAhead(-ahead.remove());
      }
      askForMore();
    }

    /** The last request may be of any size, so they count as backlog. */
    private void addAhead(int bytes) {
      aheadBytes += bytes;
      stream.hold(Math.max(0, aheadBytes - UNCOUNTED_BYTES));
    }

    @Override
    public void onHalfClose() {
      link.toLoop(RelayedCall.this::onRequestsEnded);
    }

    void send(InputStream response, int bytes) {
      unreportedBytes += bytes;
      try {
        call.sendMessage(response);
      } finally {
        Response.free(response);
      }
    }

    void close(Status status, Metadata trailers, boolean endsOnLoop) {
      hasEndedOnLoop = endsOnLoop;
      call.close(status, trailers);
    }

    /** With a threshold of one byte, gRPC is ready when everything has left. */
    @Override
    public void onReady() {
      long bytes = unreportedBytes;
      if (!isUnary && bytes > 0 && call.isReady()) {
        unreportedBytes = 0;
        link.toLoop(() -> onWritten(bytes));
      }
    }

    @Override
    public void onComplete() {
      if (!hasEndedOnLoop) {
        link.toLoop(() -> onEnd(true));
      }
    }

    @Override
    public void onCancel() {
      link.toLoop(() -> onEnd(false));
    }
  }

  private record Arrived(Request request, long nanos) {}

  /** The bytes of a request, or the reason why they could not be decompressed. */
  private static final class Request {
    final byte[] bytes;
    private final @Nullable StatusRuntimeException failure;

    private Request(byte[] bytes, @Nullable StatusRuntimeException failure) {
      this.bytes = bytes;
      this.failure = failure;
    }

    static Request of(InputStream message) {
      try {
        return new Request(WireRequest.readAll(message), null);
      } catch (IOException malformed) {
        return new Request(new byte[0], Status.INTERNAL.withCause(malformed).asRuntimeException());
      } catch (StatusRuntimeException tooLarge) {
        return new Request(new byte[0], tooLarge);
      }
    }

    /** A failure reaches the parser as it would have from gRPC's own stream. */
    InputStream open() {
      StatusRuntimeException thrown = failure;
      return thrown == null
          ? new WireRequest(bytes)
          : new InputStream() {
            @Override
            public int read() {
              throw thrown;
            }

            @Override
            public int read(byte[] into, int offset, int length) {
              throw thrown;
            }
          };
    }
  }

  /** A serialized response, which gRPC drains into its frames. Closing frees it. */
  private static final class Response extends InputStream implements KnownLength, Drainable {
    /** A larger response is freed while it is drained, so that it never takes its size twice. */
    private static final int PIECE_BYTES = 1 << 20;

    private ByteBuf bytes;

    private Response(ByteBuf bytes) {
      this.bytes = bytes;
    }

    static Response of(InputStream message, ByteBufAllocator allocator) throws IOException {
      ByteBuf bytes = allocate(message.available(), allocator);
      try (message) {
        ((Drainable) message).drainTo(new ByteBufOutputStream(bytes));
        return new Response(bytes.retain());
      } finally {
        bytes.release();
      }
    }

    /** A deferred response has nothing to free. */
    static void free(InputStream response) {
      if (response instanceof Response serialized) {
        serialized.close();
      }
    }

    private static ByteBuf allocate(int size, ByteBufAllocator allocator) {
      if (size <= SMALL_BYTES) {
        return Unpooled.wrappedBuffer(new byte[size]).clear();
      }
      if (size <= PIECE_BYTES) {
        return allocator.ioBuffer(size);
      }
      CompositeByteBuf pieces = allocator.compositeDirectBuffer(Integer.MAX_VALUE);
      while (pieces.capacity() < size) {
        pieces.capacity(pieces.capacity() + Math.min(PIECE_BYTES, size - pieces.capacity()));
      }
      return pieces;
    }

    @Override
    public int drainTo(OutputStream frames) throws IOException {
      int size = available();
      while (bytes.isReadable()) {
        bytes.readBytes(frames, Math.min(bytes.readableBytes(), PIECE_BYTES));
        if (bytes instanceof CompositeByteBuf pieces) {
          pieces.discardReadComponents();
        }
      }
      return size;
    }

    @Override
    public int available() {
      return bytes.readableBytes();
    }

    @Override
    public int read() {
      return bytes.isReadable() ? bytes.readUnsignedByte() : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      int count = Math.min(length, available());
      bytes.readBytes(into, offset, count);
      return count == 0 && length > 0 ? -1 : count;
    }

    @Override
    public void close() {
      bytes.release();
      bytes = Unpooled.EMPTY_BUFFER;
    }
  }
}

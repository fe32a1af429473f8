package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.ports.StreamControl;
import raftkv.ports.StreamHeap;
import raftkv.raft.Check;

/** Applies a node's {@link InboundLimits} to all its incoming connections. Thread-safe. */
public final class InboundControl {
  /** The interval at which {@link #check} has to be called. */
  public static final int CHECK_SECONDS = 5;

  /** A silent HTTP/2 connection is pinged after this time, and closed 10 s later. */
  public static final int PING_SECONDS = 30;

  final InboundLimits limits;
  final InboundBudget budget;

  final Consumer<String> dropped;

  /** The call whose headers this thread is handling at this moment. */
  static final ThreadLocal<@Nullable StartingCall> STARTING = new ThreadLocal<>();

  volatile @Nullable EarlyRefusal earlyRefusal;
  volatile @Nullable PausedRefusal pausedRefusal;

  /** The streams that wait for a {@link PausedRefusal}. */
  final AtomicInteger paused = new AtomicInteger();

  /** See {@link #headerTableBytes()}. */
  final AtomicLong headerTables = new AtomicLong();

  private final StreamHeap streamHeap = new StreamHeap();

  // Guarded by this.
  private final CallCounts calls = new CallCounts();
  private long wideWindows;

  /**
   * Creates the control of a node without connections.
   *
   * @param dropped gets the reason for each call that is dropped
   */
  public InboundControl(InboundLimits limits, Consumer<String> dropped) {
    this.limits = limits;
    this.budget = new InboundBudget(limits);
    this.dropped = dropped;
  }

  /** Lets this refusal see each call before gRPC does. */
  public void refuseEarly(EarlyRefusal refusal) {
    earlyRefusal = refusal;
  }

  /** From now on, watch streams without room get this refusal. */
  public void refuseAfterPause(PausedRefusal refusal) {
    pausedRefusal = refusal;
  }

  /** A handler for a new connection, to be placed after TLS and before gRPC. */
  public ChannelHandler newHandler() {
    return new ChannelInboundHandlerAdapter() {
      // gRPC has added its handler by the time the first bytes arrive.
      @Override
      public void channelRead(ChannelHandlerContext context, Object bytes) {
        ChannelHandlerContext http2 = context.pipeline().context(Http2ConnectionHandler.class);
        if (http2 != null) {
          InboundConnection.install(InboundControl.this, http2);
          context.pipeline().remove(this);
        }
        context.fireChannelRead(bytes);
      }
    };
  }

  /** Runs the guards of a call, which find it through {@link raftkv.ports.ConnectionLimit}. */
  void whileStarting(StartingCall call, Runnable guards) {
    STARTING.set(call);
    try {
      guards.run();
    } finally {
      STARTING.set(null);
    }
  }

  /** Counts a new call for the node and its connection, or describes the limit that it exceeds. */
  synchronized @Nullable Excess tryCount(CallKind kind, CallCounts connection) {
    Excess exceeded = connection.exceededBy(kind, calls, limits, streamHeap);
    if (exceeded == null) {
      count(kind, connection, 1);
    }
    return exceeded;
  }

  /** The limit that a further watch of this connection would exceed; null if none. */
  synchronized @Nullable Excess excessOfWatch(CallCounts connection) {
    return connection.exceededBy(CallKind.WAITING, calls, limits, streamHeap);
  }

  synchronized void uncount(CallKind kind, CallCounts connection) {
    count(kind, connection, -1);
  }

  private void count(CallKind kind, CallCounts connection, int change) {
    long before = calls.heapBytes();
    connection.add(kind, change);
    calls.add(kind, change);
    if (calls.heapBytes() != before) {
      streamHeap.charge(calls.heapBytes() - before);
    }
  }

  synchronized boolean tryTakeWideWindow() {
    if (wideWindows >= limits.backlogBytes() / 4 / InboundCall.WIDE_WINDOW_BYTES) {
      return false;
    }
    wideWindows++;
    return true;
  }

  synchronized void returnWideWindow() {
    wideWindows--;
  }

  /** The heap that HTTP/2's header tables may take by now, on all connections. */
  public long headerTableBytes() {
    return headerTables.get();
  }

  /** The heap that long-lived calls are charged to. */
  public StreamHeap streamHeap() {
    return streamHeap;
  }

  /** Whether no call is counted, and none holds or awaits memory. */
  public boolean isIdle() {
    synchronized (this) {
      if (!calls.isEmpty() || wideWindows != 0) {
        return false;
      }
    }
    return budget.isEmpty();
  }

  /** Implements {@link raftkv.ports.ConnectionLimit#admit}. */
  public @Nullable Excess admit(CallKind kind, @Nullable Runnable reject) {
    return Check.present(STARTING.get(), "calls start while their headers are read")
        .admit(kind, reject);
  }

  /** Implements {@link raftkv.ports.ConnectionLimit#startingStream}. */
  public @Nullable StreamControl startingStream() {
    return STARTING.get();
  }

  /** Reclaims memory from stalled calls. */
  public void check() {
    budget.check();
  }
}

package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.StreamControl;
import raftkv.raft.Check;

/** Applies a node's {@link InboundLimits} to all its incoming connections. */
public final class InboundControl {
  /** The interval at which {@link #check} has to be called. */
  public static final int CHECK_SECONDS = 5;

  final InboundLimits limits;
  final InboundBudget budget;
  final CallCounts calls = new CallCounts();
  final Consumer<String> dropped;

  /** The number of streams that can still get a wide window. */
  long wideWindows;

  /** The call whose headers are being handled at this moment. */
  @Nullable StartingCall starting;

  /**
   * Creates the control of a node without connections.
   *
   * @param dropped gets the reason for each call that is dropped
   */
  public InboundControl(InboundLimits limits, Consumer<String> dropped) {
    this.limits = limits;
    this.budget = new InboundBudget(limits);
    this.dropped = dropped;
    this.wideWindows = limits.backlogBytes() / 4 / InboundCall.WIDE_WINDOW_BYTES;
  }

  /** A handler for a new connection, to be placed after TLS and before gRPC. */
  public ChannelHandler newHandler() {
    return new ChannelInboundHandlerAdapter() {
      /** gRPC has added its handler by the time the first bytes arrive. */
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

  /** Implements {@link raftkv.ports.ConnectionLimit#admit}. */
  public @Nullable String admit(CallKind kind, @Nullable Runnable reject) {
    return Check.present(starting, "calls start while their headers are read").admit(kind, reject);
  }

  /** Implements {@link raftkv.ports.ConnectionLimit#startingStream}. */
  public @Nullable StreamControl startingStream() {
    return starting;
  }

  /** Reclaims memory from stalled calls. */
  public void check() {
    budget.check();
  }
}

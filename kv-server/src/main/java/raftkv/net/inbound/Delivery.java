package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.DuplexChannel;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import io.grpc.netty.shaded.io.netty.util.concurrent.Ticker;
import raftkv.ports.ClientListener;

/**
 * Keeps a dismissed HTTP/2 connection open until its client has seen that (ADR 125). Written is not
 * delivered: GOAWAY may wait behind a large response, in a socket or a proxy. And if the node
 * closes first, the client's next frame resets the connection, which discards what is still unsent.
 *
 * <p>So the node only half-closes, and the client closes once it has read to the end. A frozen
 * client never does, and is awaited only as long as a slow link would need for what was written.
 */
final class Delivery extends ChannelOutboundHandlerAdapter {
  /** 1 Mbit/s. */
  private static final long NANOS_PER_BYTE = 8_000;

  private final Ticker clock;
  private long unflushedBytes;
  private long deliveredNanos;
  private boolean awaitsClient;
  private boolean isHalfClosed;

  Delivery(Ticker clock) {
    this.clock = clock;
    this.deliveredNanos = clock.nanoTime();
  }

  /** From now on gRPC cannot close the socket. The client does, or {@link Dismissal}. */
  void awaitClient() {
    awaitsClient = true;
  }

  /** Whether written bytes may still be on their way. */
  boolean isPending() {
    return clock.nanoTime() - deliveredNanos < 0;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (isHalfClosed) {
      // Such as the ack of a ping. A failure would make gRPC log an error.
      ReferenceCountUtil.release(message);
      promise.trySuccess();
      return;
    }
    unflushedBytes += message instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
    var _ = context.write(message, promise);
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (unflushedBytes > 0) {
      long now = clock.nanoTime();
      long nanos = Math.max(0, deliveredNanos - now) + unflushedBytes * NANOS_PER_BYTE;
      deliveredNanos = now + Math.min(nanos, ClientListener.DRAIN_NANOS);
      unflushedBytes = 0;
    }
    context.flush();
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) {
    if (awaitsClient) {
      var _ = context.channel().closeFuture().addListener(closed -> promise.trySuccess());
      halfClose(context);
    } else {
      var _ = context.close(promise);
    }
  }

  private void halfClose(ChannelHandlerContext context) {
    if (!isHalfClosed && context.channel() instanceof DuplexChannel socket) {
      isHalfClosed = true;
      ChannelFutureListener sendFin =
          written -> {
            var _ = socket.shutdownOutput();
          };
      var _ = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sendFin);
    }
  }
}

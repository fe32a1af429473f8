package raftkv.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.function.Supplier;

/**
 * Finds out by the first byte of a new connection whether the caller uses TLS, and then leaves the
 * pipeline. The server speaks first, so what it writes is kept until then.
 */
final class FirstByte extends ChannelDuplexHandler {
  /** The type of the record with which each TLS connection begins. */
  private static final int HANDSHAKE = 22;

  private final Supplier<SslHandler> tls;
  private final ArrayDeque<Kept> kept = new ArrayDeque<>();

  private record Kept(Object message, ChannelPromise written) {}

  /** Creates the handler of one connection, which makes that of TLS if it is needed. */
  FirstByte(Supplier<SslHandler> tls) {
    this.tls = tls;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise written) {
    kept.add(new Kept(message, written));
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    // Nothing is written yet.
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ByteBuf bytes = (ByteBuf) message;
    if (!bytes.isReadable()) {
      bytes.release();
      return;
    }
    ChannelPipeline pipeline = context.pipeline();
    if (bytes.getByte(bytes.readerIndex()) == HANDSHAKE) {
      pipeline.addBefore(context.name(), null, tls.get());
    }
    while (!kept.isEmpty()) {
      Kept next = kept.remove();
      var unused = context.write(next.message(), next.written());
    }
    context.flush();
    pipeline.remove(this);
    // From the beginning, so that TLS sees it if it was added.
    pipeline.fireChannelRead(bytes);
  }

  /** The connection may have ended before its first byte. */
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    while (!kept.isEmpty()) {
      Kept lost = kept.remove();
      ReferenceCountUtil.release(lost.message());
      lost.written().tryFailure(new ClosedChannelException());
    }
  }
}

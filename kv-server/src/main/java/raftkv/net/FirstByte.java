package raftkv.net;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPipeline;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.util.function.Supplier;

/** Adds TLS to a new connection if its first byte starts a handshake, and leaves the pipeline. */
final class FirstByte extends ChannelInboundHandlerAdapter {

  /** The type of the record with which each TLS connection begins. */
  private static final int HANDSHAKE = 22;

  private final Supplier<SslHandler> tls;

  /** Creates the handler of one connection, which makes that of TLS if it is needed. */
  FirstByte(Supplier<SslHandler> tls) {
    this.tls = tls;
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
    pipeline.remove(this);
    // From the beginning, so that TLS sees it if it was added.
    pipeline.fireChannelRead(bytes);
  }
}

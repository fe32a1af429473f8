package raftkv.client;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelFactory;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ChannelPromise;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.SocketAddress;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Creates the sockets to one endpoint, and remembers why a TLS handshake failed. gRPC tries every
 * address of a host and reports only the last failure: for localhost, that ::1 refused the
 * connection. Its handlers leave a connection once the node has sent valid data.
 */
final class HandshakeMonitor implements ChannelFactory<Channel> {
  /** The start of a TLS alert record: its type, and the major version. */
  private static final short ALERT = 0x1503;

  private final @Nullable ClientTls tls;

  /** Written by the loop, read by whichever thread ends a call. */
  private volatile @Nullable Failure failure;

  private record Failure(SocketAddress address, TlsDiagnosis diagnosis) {}

  /** The configuration is null if the client uses plaintext. */
  HandshakeMonitor(@Nullable ClientTls tls) {
    this.tls = tls;
  }

  /** The last failed handshake, unless a later attempt has shown it to be outdated. */
  @Nullable TlsDiagnosis diagnosis() {
    Failure known = failure;
    return known == null ? null : known.diagnosis;
  }

  @Override
  public Channel newChannel() {
    Channel socket = new NioSocketChannel();
    socket.pipeline().addFirst(new Attempt());
    return socket;
  }

  /** Sees a socket's address and its first bytes, before TLS. */
  private final class Attempt extends ChannelDuplexHandler {
    private @Nullable SocketAddress address;
    private boolean failed;

    @Override
    public void connect(
        ChannelHandlerContext context,
        SocketAddress remote,
        SocketAddress local,
        ChannelPromise promise) {
      address = remote;
      var unusedClose = context.channel().closeFuture().addListener(closed -> onClosed());
      var unusedConnect = context.connect(remote, local, promise);
    }

    private void onClosed() {
      Failure known = failure;
      if (!failed && known != null && known.address.equals(address)) {
        failure = null;
      }
    }

    private void note(@Nullable TlsDiagnosis diagnosis) {
      if (diagnosis != null && !failed) {
        failed = true;
        failure = new Failure(Objects.requireNonNull(address), diagnosis);
      }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      ChannelHandlerContext decryption = context.pipeline().context(SslHandler.class);
      if (tls != null && decryption != null) {
        context.pipeline().addAfter(decryption.name(), null, new AfterTls(this, tls));
      } else if (bytes.readableBytes() >= 2 && bytes.getShort(bytes.readerIndex()) == ALERT) {
        note(TlsDiagnosis.REQUIRED);
      } else {
        failure = null;
      }
      context.pipeline().remove(this);
      context.fireChannelRead(message);
    }
  }

  /** In TLS 1.3, a node rejects a certificate only after the client's handshake has succeeded. */
  private final class AfterTls extends ChannelInboundHandlerAdapter {
    private final Attempt attempt;
    private final ClientTls files;

    AfterTls(Attempt attempt, ClientTls files) {
      this.attempt = attempt;
      this.files = files;
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
        attempt.note(TlsDiagnosis.of(handshake.cause(), files));
      }
      context.fireUserEventTriggered(event);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      attempt.note(TlsDiagnosis.of(new ClosedChannelException(), files));
      context.fireChannelInactive();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      attempt.note(TlsDiagnosis.of(cause, files));
      context.fireExceptionCaught(cause);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      failure = null;
      context.pipeline().remove(this);
      context.fireChannelRead(message);
    }
  }
}

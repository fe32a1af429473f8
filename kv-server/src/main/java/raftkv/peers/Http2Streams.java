package raftkv.peers;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Error;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import org.jspecify.annotations.Nullable;
import raftkv.ports.StreamControl;

/** Reaches the streams of an incoming connection through Netty's HTTP/2 handler. */
final class Http2Streams extends Http2FrameListenerDecorator implements StreamControl {
  private final ChannelHandlerContext context;
  private final Http2ConnectionHandler handler;
  private final Http2Connection.PropertyKey progressKey;

  private Http2Streams(ChannelHandlerContext context, Http2ConnectionHandler handler) {
    super(handler.decoder().frameListener());
    this.context = context;
    this.handler = handler;
    this.progressKey = handler.connection().newKey();
  }

  /** Attaches to a connection that has completed its HTTP/2 handshake; null if it is closed. */
  static @Nullable StreamControl attach(Channel channel) {
    ChannelHandlerContext context = channel.pipeline().context(Http2ConnectionHandler.class);
    if (context == null) {
      return null;
    }
    Http2Streams streams = new Http2Streams(context, (Http2ConnectionHandler) context.handler());
    streams.handler.decoder().frameListener(streams);
    return streams;
  }

  @Override
  public int newestStream() {
    return handler.connection().remote().lastStreamCreated();
  }

  @Override
  public void onProgress(int streamId, Runnable action) {
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream != null) {
      stream.setProperty(progressKey, action);
    }
  }

  @Override
  public void onWindowUpdateRead(ChannelHandlerContext ctx, int streamId, int increment)
      throws Http2Exception {
    Http2Stream stream = handler.connection().stream(streamId);
    Runnable action = stream == null ? null : stream.getProperty(progressKey);
    if (action != null) {
      action.run();
    }
    super.onWindowUpdateRead(ctx, streamId, increment);
  }

  @Override
  public void reset(int streamId) {
    Http2Stream stream = handler.connection().stream(streamId);
    if (stream == null) {
      return;
    }
    long cancel = Http2Error.CANCEL.code();
    try {
      // gRPC ends the call as if the client had cancelled it.
      listener.onRstStreamRead(context, streamId, cancel);
    } catch (Http2Exception failure) {
      handler.onError(context, false, failure);
    }
    var unused = handler.resetStream(context, streamId, cancel, context.newPromise());
    // Netty would keep the data until the reset is written, which a full socket delays.
    stream.close();
    handler.flush(context);
  }
}

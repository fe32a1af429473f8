package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.util.ArrayDeque;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;

/**
 * Writes the responses of a connection, one piece at a time. Writing always happens in a task of
 * its own: what a turn produces shares a system call, a large response lets other tasks run between
 * its pieces, and no callback reenters the sender.
 */
final class ResponseWriter {

  static final int PIECE_BYTES = 64 << 10;

  private static final Logger LOG = LogManager.getLogger("raftkv.http");

  private final ChannelHandlerContext context;
  private final Runnable onWritten;
  private final ArrayDeque<Content> queue = new ArrayDeque<>();
  private long queuedBytes;
  private boolean busy;
  private boolean closed;

  /** Creates the writer; {@code onWritten} runs whenever the socket has taken a piece. */
  ResponseWriter(ChannelHandlerContext context, Runnable onWritten) {
    this.context = context;
    this.onWritten = onWritten;
  }

  void add(Content content) {
    if (closed) {
      content.release();
      return;
    }
    queue.add(content);
    queuedBytes += content.length();
    if (!busy) {
      busy = true;
      context.executor().execute(this::writePiece);
    }
  }

  /** Whether the socket has taken everything. */
  boolean isDrained() {
    return !busy;
  }

  private void writePiece() {
    if (closed) {
      return;
    }
    ByteBuf piece = context.alloc().ioBuffer((int) Math.min(queuedBytes, PIECE_BYTES));
    try {
      while (!queue.isEmpty() && piece.readableBytes() < PIECE_BYTES) {
        if (queue.element().writeTo(piece, PIECE_BYTES)) {
          queue.remove().release();
        }
      }
    } catch (RuntimeException failure) {
      LOG.error("cannot write a response", failure);
      piece.release();
      abort();
      return;
    }
    queuedBytes -= piece.readableBytes();
    var _ = context.writeAndFlush(piece).addListener(this::written);
  }

  private void written(Future<?> result) {
    if (!result.isSuccess()) {
      abort();
      return;
    }
    busy = !queue.isEmpty();
    if (busy) {
      context.executor().execute(this::writePiece);
    }
    onWritten.run();
  }

  /** Closes the socket and drops what is unsent. A normal close would wait for TLS to flush. */
  void abort() {
    closed = true;
    queue.forEach(Content::release);
    queue.clear();
    Channel channel = context.channel();
    channel.unsafe().close(channel.voidPromise());
  }
}

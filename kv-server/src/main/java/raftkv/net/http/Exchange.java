package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * The response to one request: either {@link #respond}, or {@link #beginStream}, any number of
 * chunks and {@link #endStream}. Whatever is sent after the client has gone is dropped.
 */
public final class Exchange {

  private static final Content CRLF = Content.of("\r\n");
  private static final Content LAST_CHUNK = Content.of("0\r\n\r\n");

  /** The request's user agent; empty if it has none. */
  public final String agent;

  private final Channel channel;
  private final ResponseWriter writer;
  private final BooleanSupplier keepAlive;
  private final LongSupplier wallMillis;
  private final boolean omitsBody;
  private final boolean chunked;
  private @Nullable RequestBody body;
  private @Nullable Listener listener;
  private boolean responded;
  private boolean inputEnded;
  private boolean ended;

  /** Follows the response. Never called from within a method of the exchange. */
  public interface Listener {
    /** The socket has taken more of the response. */
    void onWritten();

    /** The client has closed its half of the connection, and may be gone. */
    void onInputEnded();

    /** The last call: the response was written completely, or the connection is closed. */
    void onEnd(boolean complete);
  }

  /** Creates the exchange; a rejected request has no {@code body}, and may have no head either. */
  Exchange(
      Channel channel,
      ResponseWriter writer,
      BooleanSupplier keepAlive,
      LongSupplier wallMillis,
      @Nullable HttpRequest request,
      @Nullable RequestBody body) {
    this.agent = request == null ? "" : request.headers().get("User-Agent", "");
    this.channel = channel;
    this.writer = writer;
    this.keepAlive = keepAlive;
    this.wallMillis = wallMillis;
    this.omitsBody = request != null && request.method().name().equals("HEAD");
    this.chunked = request != null && request.protocolVersion().equals(HttpVersion.HTTP_1_1);
    this.body = body;
  }

  /** The connection, for its addresses, its thread and its TLS session. */
  public Channel channel() {
    return channel;
  }

  /** Hands over the request's body, which the caller then has to release. */
  public RequestBody takeBody() {
    RequestBody taken = Check.present(body, "a body is taken once");
    body = null;
    return taken;
  }

  /** Sets the listener. */
  public void listen(Listener follower) {
    listener = follower;
  }

  /** Runs the task on the network thread, unless that has ended. Thread-safe. */
  public void execute(Runnable task) {
    try {
      channel.eventLoop().execute(task);
    } catch (RejectedExecutionException ignored) {
      // The port is closed, and with it this connection.
    }
  }

  /** Sends a complete response. */
  public void respond(Head head, Content content) {
    sendHead(head, "Content-Length: " + content.length() + "\r\n");
    if (omitsBody) {
      content.release();
    } else {
      writer.add(content);
    }
    responded = true;
  }

  /** Starts a response of unknown length. In HTTP/1.0, closing the connection ends it. */
  public void beginStream(Head head) {
    sendHead(head, chunked ? "Transfer-Encoding: chunked\r\n" : "");
  }

  /** Sends non-empty content as exactly one chunk, however large it is. */
  public void sendChunk(Content content) {
    if (chunked) {
      writer.add(Content.of(Long.toHexString(content.length()) + "\r\n"));
      writer.add(content);
      writer.add(CRLF);
    } else {
      writer.add(content);
    }
  }

  /** Completes a stream. */
  public void endStream() {
    writer.add(chunked ? LAST_CHUNK : Content.of(""));
    responded = true;
  }

  private void sendHead(Head head, String framing) {
    String lines = keepAlive.getAsBoolean() ? framing : framing + "Connection: close\r\n";
    writer.add(head.encode(wallMillis.getAsLong(), lines));
  }

  /** Whether the socket has taken everything that was sent. */
  public boolean isDrained() {
    return writer.isDrained();
  }

  /** Whether the response is complete or the client has gone. */
  public boolean hasEnded() {
    return ended;
  }

  /** Whether the client has closed its half of the connection. */
  public boolean hasInputEnded() {
    return inputEnded;
  }

  /** Closes the connection and frees the unsent part of the response. */
  public void abort() {
    if (!ended) {
      writer.abort();
    }
  }

  boolean isComplete() {
    return responded && writer.isDrained();
  }

  void endInput() {
    inputEnded = true;
    if (listener != null) {
      listener.onInputEnded();
    }
  }

  void notifyWritten() {
    if (listener != null) {
      listener.onWritten();
    }
  }

  void end(boolean complete) {
    ended = true;
    if (body != null) {
      body.release();
    }
    if (listener != null) {
      listener.onEnd(complete);
    }
  }
}

package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.raft.Bytes;

/** The only call of an HTTP/1.1 connection, as the node's limits see it. */
public final class Http1Call implements StartingCall {

  private final InboundControl node;
  private final Runnable reset;
  private final long queuedNanos;
  private final CallCounts counts = new CallCounts();
  private Runnable onProgress = () -> {};
  private @Nullable CallKind counted;

  /** Creates the call; {@code reset} closes its connection. */
  public Http1Call(InboundControl node, Channel connection, Runnable reset) {
    this.queuedNanos =
        connection.eventLoop().ticker().nanoTime() - ConnectionLoop.arrivalNanos(connection);
    this.node = node;
    this.reset = reset;
  }

  /** Runs the guards, which find this call through {@link raftkv.ports.ConnectionLimit}. */
  public void start(Runnable guards) {
    node.whileStarting(this, guards);
  }

  /** The request has arrived completely, so it is never dropped with {@code reject}. */
  @Override
  public @Nullable Excess admit(CallKind kind, @Nullable Runnable reject) {
    Excess exceeded = node.tryCount(kind, counts);
    if (exceeded == null) {
      counted = kind;
    }
    return exceeded;
  }

  @Override
  public void onProgress(Runnable action) {
    onProgress = action;
  }

  /** The HTTP server checks the size before the call starts. */
  @Override
  public void onOversizedRequest(Consumer<String> action) {}

  /** Whether the call was admitted as one that ends soon. */
  public boolean isShort() {
    return counted == CallKind.SHORT;
  }

  /** Reports that the client has consumed data. */
  public void progressed() {
    onProgress.run();
  }

  @Override
  public long startDelayNanos() {
    return queuedNanos;
  }

  @Override
  public long takeQueuedNanos() {
    return queuedNanos;
  }

  /** A JSON response is sent only when it is complete. */
  @Override
  public void flush() {}

  @Override
  public void write(Bytes part, Runnable written) {
    throw new UnsupportedOperationException("JSON is printed from a whole message");
  }

  @Override
  public void reset() {
    reset.run();
  }

  /** Stops counting the call. Idempotent. */
  public void end() {
    if (counted != null) {
      node.uncount(counted, counts);
      counted = null;
    }
  }
}

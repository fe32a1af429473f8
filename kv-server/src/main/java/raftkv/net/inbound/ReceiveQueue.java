package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelDuplexHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import java.util.ArrayDeque;

/**
 * The bytes that an HTTP/2 connection has received, with the time of their arrival. They wait here,
 * between TLS and gRPC, for the connection's turns in the {@link ClientLane}. Nothing is dropped
 * unless the connection closes, which cancels its calls anyway.
 */
final class ReceiveQueue extends ChannelDuplexHandler {
  /**
   * A step cannot be interrupted, and its bytes may be part of one value or hundreds of calls. So a
   * connection begins with a few calls' worth, and doubles that until a turn is too short.
   */
  private static final int FIRST_STEP_BYTES = 512;

  private static final int MAX_STEP_BYTES = 8 << 10;

  /** A connection is quiet while no more bytes wait. */
  private static final int QUIET_BYTES = 1 << 10;

  /**
   * A served call costs several times its turn later on, and a refused one nothing. So a turn that
   * refuses calls is this many times as long, or an overload's backlog would outlive its cause.
   */
  private static final int REFUSAL_FACTOR = 4;

  /** What a buffer is charged besides its capacity. */
  private static final int BUFFER_BYTES = 128;

  private record Received(ByteBuf bytes, long arrivalNanos) {}

  private final ConnectionLoop connection;
  private final ClientLane lane;
  private final ArrayDeque<Received> queue = new ArrayDeque<>(2);
  private long waitingBytes;
  private long chargedBytes;
  private int stepBytes = FIRST_STEP_BYTES;
  private boolean awaitsTurn;
  private boolean isPaused;

  ReceiveQueue(ConnectionLoop connection) {
    this.connection = connection;
    this.lane = connection.lane;
  }

  boolean isEmpty() {
    return queue.isEmpty();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (connection.isMember() && queue.isEmpty()) {
      connection.arrivalNanos = lane.clock.nanoTime();
      context.fireChannelRead(message);
      return;
    }
    ByteBuf bytes = queue.isEmpty() ? (ByteBuf) message : trimmed((ByteBuf) message);
    queue.add(new Received(bytes, lane.clock.nanoTime()));
    waitingBytes += bytes.readableBytes();
    charge(BUFFER_BYTES + bytes.capacity());
    if (connection.isMember()) {
      deliver(context);
    } else {
      awaitTurn(context);
    }
  }

  /** After a burst, Netty reads even a single call into a large buffer. */
  private static ByteBuf trimmed(ByteBuf bytes) {
    if (bytes.readableBytes() > bytes.capacity() / 2) {
      return bytes;
    }
    try {
      return bytes.alloc().ioBuffer(bytes.readableBytes()).writeBytes(bytes);
    } finally {
      bytes.release();
    }
  }

  /** For a client, this event follows each turn instead. gRPC flushes on it. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    if (connection.isMember()) {
      context.fireChannelReadComplete();
    }
  }

  /** gRPC's handler asks for more bytes by itself while the socket is paused. */
  @Override
  public void read(ChannelHandlerContext context) {
    if (!isPaused) {
      context.read();
    }
  }

  private void awaitTurn(ChannelHandlerContext context) {
    if (isPaused != lane.isTooFull(chargedBytes)) {
      isPaused = !isPaused;
      context.channel().config().setAutoRead(!isPaused);
    }
    if (!awaitsTurn && !queue.isEmpty()) {
      awaitsTurn = true;
      boolean isQuiet = waitingBytes <= QUIET_BYTES;
      (isQuiet ? connection.takeQuietShare() : lane.busy).add(() -> onTurn(context, isQuiet));
    }
  }

  private void onTurn(ChannelHandlerContext context, boolean wasQuiet) {
    awaitsTurn = false;
    if (wasQuiet && waitingBytes > QUIET_BYTES) {
      awaitTurn(context);
    } else {
      deliver(context);
    }
  }

  private void deliver(ChannelHandlerContext context) {
    long start = lane.clock.nanoTime();
    boolean hasTime = true;
    while (hasTime && !queue.isEmpty() && context.channel().isActive()) {
      ByteBuf step = take();
      waitingBytes -= step.readableBytes();
      stepBytes = Math.min(stepBytes + step.readableBytes(), MAX_STEP_BYTES);
      long refusals = lane.refusals;
      context.fireChannelRead(step);
      long turnNanos = lane.turnNanos() * (lane.refusals > refusals ? REFUSAL_FACTOR : 1);
      hasTime =
          connection.isMember()
              || (lane.clock.nanoTime() - start < turnNanos && lane.mayTakeTurns());
    }
    if (!hasTime) {
      stepBytes = FIRST_STEP_BYTES;
    }
    if (context.channel().isActive()) {
      context.fireChannelReadComplete();
      awaitTurn(context);
    }
  }

  private ByteBuf take() {
    Received first = queue.element();
    connection.arrivalNanos = first.arrivalNanos;
    if (first.bytes.readableBytes() > stepBytes) {
      return first.bytes.readRetainedSlice(stepBytes);
    }
    charge(-BUFFER_BYTES - first.bytes.capacity());
    return queue.remove().bytes;
  }

  private void charge(long bytes) {
    lane.recharge(chargedBytes, chargedBytes + bytes);
    chargedBytes += bytes;
  }

  /** Netty removes all handlers of a closed connection. */
  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    queue.forEach(received -> received.bytes.release());
    queue.clear();
    charge(-chargedBytes);
  }
}

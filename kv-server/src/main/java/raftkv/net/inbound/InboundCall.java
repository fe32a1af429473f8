package raftkv.net.inbound;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import raftkv.ports.ConnectionLimit.CallKind;
import raftkv.ports.ConnectionLimit.Excess;
import raftkv.raft.Bytes;
import raftkv.raft.Check;

/**
 * The requests of one call. gRPC would refill the stream's window while a message is still
 * arriving, and so buffer a whole message for every open call. This class passes on complete
 * messages only: a client then stops at the end of its window, until the message has a reservation.
 *
 * <pre>
 *   NONE ──large message begins──► WAITING ──granted──► RECEIVING ──complete──► NONE
 *                                                           └──── of a short call ──► HANDLING
 * </pre>
 */
final class InboundCall implements InboundBudget.Holder, StartingCall {
  /**
   * For busy sessions, which the default window would limit to 64 KiB per round trip. It is kept
   * full, and so carries 100 Mbit/s at 150 ms.
   */
  static final int WIDE_WINDOW_BYTES = 2 << 20;

  /** A session is busy once it has sent this much. */
  private static final int BUSY_BYTES = 1 << 20;

  /** Each gRPC message begins with a flag byte and a 32-bit length. */
  private static final int PREFIX_BYTES = 5;

  private static final int FRAME_BYTES = 16 << 10;

  /** What must arrive between two checks for a call to keep a reservation that others need. */
  private static final int MIN_PROGRESS_BYTES = 64 << 10;

  private enum Reservation {
    NONE,
    WAITING,
    RECEIVING,
    HANDLING
  }

  private final InboundControl node;
  final InboundConnection connection;
  private final Http2Stream stream;

  /** Null once the call is rejected or has ended. No limit applies before {@link #admit}. */
  private @Nullable CallKind kind = CallKind.MEMBER;

  private @Nullable Runnable reject;
  private Runnable onProgress = () -> {};
  private IntConsumer onMemberData = bytes -> {};

  /** Null once a message has been passed on. */
  private @Nullable Consumer<String> onOversized;

  /** The beginning of a message. A copy, because a slice would pin a whole read buffer. */
  private @Nullable ByteBuf partial;

  private Reservation reservation = Reservation.NONE;
  private int reservedBytes;
  private int windowBytes = InboundLimits.WINDOW_BYTES;
  private long receivedBytes;
  private long bytesDueAtNextCheck;

  /** The part of the backlog that has left the stream, but that no handler has asked for. */
  private int heldBytes;

  /** Whether the budget knows this call. Most calls are too small to involve it. */
  private boolean budgeted;

  private final long startDelayNanos;

  final Arrivals arrivals = new Arrivals();

  InboundCall(
      InboundControl node, InboundConnection connection, Http2Stream stream, long startDelayNanos) {
    this.startDelayNanos = startDelayNanos;
    this.node = node;
    this.connection = connection;
    this.stream = stream;
  }

  @Override
  public @Nullable Excess admit(CallKind callKind, @Nullable Runnable rejectCall) {
    Excess exceeded = connection.admit(callKind);
    kind = exceeded == null ? callKind : null;
    reject = rejectCall;
    if (kind == CallKind.MEMBER) {
      connection.setWindow(stream, InboundConnection.FULL_WINDOW_BYTES, false);
    }
    return exceeded;
  }

  /** Whether the call was rejected or has ended. */
  boolean hasEnded() {
    return kind == null;
  }

  /** Handles a DATA frame of a call that has not ended. */
  void receive(ByteBuf data, boolean last) throws Http2Exception {
    if (kind == CallKind.MEMBER) {
      onMemberData.accept(data.readableBytes());
      connection.deliver(stream, data, last);
      return;
    }
    int size = data.readableBytes();
    receivedBytes += size;
    if (connection.unreadBytes(stream) == size && completeBytes(data) == size) {
      deliver(data, last);
    } else {
      assemble(data, last);
    }
    if (kind != null) {
      widenIfBusy();
      budgeted |= connection.unreadBytes(stream) > 0;
      if (budgeted) {
        reserveIfLarge();
        node.budget.received(this);
      }
    }
  }

  private void assemble(ByteBuf data, boolean last) throws Http2Exception {
    ByteBuf buffer = append(data);
    int complete = last ? buffer.readableBytes() : completeBytes(buffer);
    if (complete == 0 && !last) {
      return;
    }
    ByteBuf messages = buffer.readSlice(complete);
    partial = null;
    if (buffer.isReadable()) {
      append(buffer);
    }
    try {
      deliver(messages, last);
    } finally {
      buffer.release();
    }
  }

  private ByteBuf append(ByteBuf data) {
    if (partial == null) {
      partial = connection.allocator().directBuffer(data.readableBytes());
    }
    return partial.writeBytes(data, data.readerIndex(), data.readableBytes());
  }

  /** The length of the complete messages at the beginning of the buffer. */
  private int completeBytes(ByteBuf buffer) {
    int offset = 0;
    while (buffer.readableBytes() - offset >= PREFIX_BYTES) {
      long size = messageBytes(buffer, offset);
      if (isOversized(size)) {
        // The prefix is enough to reject the call.
        return buffer.readableBytes();
      }
      if (size > buffer.readableBytes() - offset) {
        break;
      }
      offset += (int) size;
    }
    return offset;
  }

  private static int countMessages(ByteBuf buffer) {
    int count = 0;
    for (long offset = 0; buffer.readableBytes() - offset >= PREFIX_BYTES; count++) {
      offset += messageBytes(buffer, (int) offset);
    }
    return count;
  }

  private boolean isOversized(long bytesWithPrefix) {
    return bytesWithPrefix - PREFIX_BYTES > node.limits.messageBytes();
  }

  private static long messageBytes(ByteBuf buffer, int offset) {
    return PREFIX_BYTES + buffer.getUnsignedInt(buffer.readerIndex() + offset + 1);
  }

  private void deliver(ByteBuf messages, boolean last) throws Http2Exception {
    long size = messages.readableBytes() < PREFIX_BYTES ? 0 : messageBytes(messages, 0);
    if (onOversized != null && isOversized(size)) {
      end();
      onOversized.accept(
          "the request has "
              + (size - PREFIX_BYTES)
              + " bytes, and the limit is "
              + node.limits.messageBytes());
      return;
    }
    if (messages.isReadable()) {
      onOversized = null;
      arrivals.add(countMessages(messages), connection.arrivalNanos());
    }
    reject = null;
    if (reservation == Reservation.RECEIVING) {
      connection.setWindow(stream, windowBytes, windowBytes == WIDE_WINDOW_BYTES);
      reservation = Reservation.HANDLING;
    }
    // A short call keeps its reservation, which now stands for the parsed request on the heap.
    if (reservation == Reservation.WAITING || kind != CallKind.SHORT) {
      release();
    }
    connection.deliver(stream, messages, last);
  }

  private void widenIfBusy() {
    boolean busy = kind == CallKind.SESSION && receivedBytes > BUSY_BYTES;
    if (busy
        && windowBytes < WIDE_WINDOW_BYTES
        && reservation == Reservation.NONE
        && node.tryTakeWideWindow()) {
      windowBytes = WIDE_WINDOW_BYTES;
      connection.setWindow(stream, windowBytes, true);
    }
  }

  /** A window is refilled when half of it is used, so a message up to that size always fits. */
  private void reserveIfLarge() {
    if (reservation == Reservation.NONE
        && partial != null
        && partial.readableBytes() >= PREFIX_BYTES
        && messageBytes(partial, 0) > windowBytes / 2) {
      reservation = Reservation.WAITING;
      reservedBytes = (int) messageBytes(partial, 0);
      node.budget.reserve(this, reservedBytes);
    }
  }

  @Override
  public void granted() {
    // The message may have arrived while the grant was on its way from another thread.
    if (reservation != Reservation.WAITING) {
      return;
    }
    reservation = Reservation.RECEIVING;
    bytesDueAtNextCheck = 0;
    Check.present(partial, "a waiting message has begun").capacity(reservedBytes + FRAME_BYTES);
    // The addition covers the 1% of the window that may not be refilled.
    connection.setWindow(stream, Math.max(windowBytes, reservedBytes + reservedBytes / 64), true);
  }

  @Override
  public InboundBudget.Account account() {
    return connection.account;
  }

  @Override
  public int backlogBytes() {
    int covered = reservation == Reservation.RECEIVING ? reservedBytes : 0;
    return hasEnded() ? 0 : heldBytes + Math.max(0, connection.unreadBytes(stream) - covered);
  }

  /** Sets the size of the messages that were read into the heap, ahead of the handler. */
  void hold(int heapBytes) {
    int bytes = (int) Math.min(Integer.MAX_VALUE / 2, (long) heapBytes * node.limits.heapWeight());
    boolean hasGrown = bytes > heldBytes;
    heldBytes = bytes;
    if (hasGrown && !hasEnded()) {
      budgeted = true;
      // gRPC is delivering a message, and the budget may drop the call.
      connection.thread().execute(() -> node.budget.received(this));
    }
  }

  @Override
  public void checkProgress() {
    if (reservation == Reservation.WAITING) {
      // The grant is still on its way from another thread.
      return;
    }
    if (reservation == Reservation.RECEIVING && connection.isWaiting()) {
      // The rest of the request may be in this node's own queue.
      return;
    }
    if (receivedBytes >= bytesDueAtNextCheck) {
      bytesDueAtNextCheck = receivedBytes + MIN_PROGRESS_BYTES;
    } else if (reservation == Reservation.RECEIVING) {
      drop("its request has stalled while others wait for memory");
    } else {
      // The request is in one of the node's bounded queues, or its response is not being read.
      release();
    }
  }

  @Override
  public void drop(String reason) {
    node.dropped.accept(connection + ": " + reason);
    end();
    if (reject != null) {
      reject.run();
    } else {
      reset();
    }
  }

  @Override
  public void flush() {
    connection.flushResponses();
  }

  @Override
  public void write(Bytes part, Runnable written) {
    connection.write(stream, part, written);
  }

  @Override
  public void reset() {
    connection.reset(stream);
  }

  @Override
  public void onProgress(Runnable action) {
    onProgress = action;
  }

  @Override
  public void onMemberData(IntConsumer action) {
    onMemberData = action;
  }

  @Override
  public void onOversizedRequest(Consumer<String> action) {
    onOversized = action;
  }

  @Override
  public long startDelayNanos() {
    return startDelayNanos;
  }

  @Override
  public long takeQueuedNanos() {
    return kind == CallKind.MEMBER ? 0 : connection.nowNanos() - arrivals.take();
  }

  /** The client has consumed part of the responses. */
  void progressed() {
    onProgress.run();
  }

  private void release() {
    if (reservation != Reservation.NONE) {
      reservation = Reservation.NONE;
      node.budget.release(this);
    }
  }

  /** Frees everything that the call holds. Idempotent. */
  void end() {
    if (kind == null) {
      return;
    }
    connection.uncount(kind);
    kind = null;
    reservation = Reservation.NONE;
    if (partial != null) {
      partial.release();
      partial = null;
    }
    if (windowBytes == WIDE_WINDOW_BYTES) {
      node.returnWideWindow();
    }
    if (budgeted) {
      node.budget.remove(this);
    }
  }
}

package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.net.inbound.Http1Reservation;
import raftkv.net.inbound.InboundControl;

/** The body of a request. It counts against its port's budget until it is released. */
public final class RequestBody {

  private static final byte[] EMPTY = {};

  private final Budget budget;
  private final int maxBytes;
  private byte[] bytes = EMPTY;
  private int size;
  private @Nullable Http1Reservation reservation;

  /** The memory for all bodies of a port. */
  static final class Budget {
    private final @Nullable InboundControl node;
    private long freeBytes;

    /** Creates the budget; without {@code node}, large bodies need no reservation. */
    Budget(long bytes, @Nullable InboundControl node) {
      this.node = node;
      this.freeBytes = bytes;
    }
  }

  RequestBody(Budget budget, int maxBytes) {
    this.budget = budget;
    this.maxBytes = maxBytes;
  }

  /**
   * Requests a reservation for the whole body, once it is known to be large.
   *
   * @return the new reservation, or null if none is needed now
   */
  @Nullable Http1Reservation reserveIfLarge(long knownBytes, EventExecutor thread) {
    if (budget.node == null || reservation != null || knownBytes <= Http1Reservation.EXEMPT_BYTES) {
      return null;
    }
    reservation = new Http1Reservation(budget.node, maxBytes, thread);
    return reservation;
  }

  /** Returns false if the budget is exhausted. Only bytes that have arrived are counted. */
  boolean tryAppend(ByteBuf data) {
    int count = data.readableBytes();
    int newSize = size + count;
    if (count > Math.max(0, budget.freeBytes) && newSize > HttpLimits.SMALL_BODY_BYTES) {
      return false;
    }
    if (newSize > bytes.length) {
      bytes = Arrays.copyOf(bytes, Math.min(maxBytes, Math.max(newSize, 2 * size)));
    }
    data.readBytes(bytes, size, count);
    size = newSize;
    budget.freeBytes -= count;
    return true;
  }

  /** The number of bytes. */
  public int size() {
    return size;
  }

  /** The bytes, which any thread may read until they are released. */
  public ByteBuffer bytes() {
    return ByteBuffer.wrap(bytes, 0, size);
  }

  /** Lets the next large request begin. This body still counts against the port's budget. */
  public void releaseReservation() {
    if (reservation != null) {
      reservation.release();
    }
  }

  /** Returns the memory to the budget. Idempotent. */
  public void release() {
    releaseReservation();
    budget.freeBytes += size;
    bytes = EMPTY;
    size = 0;
  }
}

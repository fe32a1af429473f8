package raftkv.net.http;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** The body of a request. It counts against its port's budget until it is released. */
public final class RequestBody {

  private static final byte[] EMPTY = {};

  private final Budget budget;
  private final int maxBytes;
  private byte[] bytes = EMPTY;
  private int size;

  /** The memory for all bodies of a port. */
  static final class Budget {
    private long freeBytes;

    Budget(long bytes) {
      this.freeBytes = bytes;
    }
  }

  RequestBody(Budget budget, int maxBytes) {
    this.budget = budget;
    this.maxBytes = maxBytes;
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

  /** Returns the memory to the budget. Idempotent. */
  public void release() {
    budget.freeBytes += size;
    bytes = EMPTY;
    size = 0;
  }
}

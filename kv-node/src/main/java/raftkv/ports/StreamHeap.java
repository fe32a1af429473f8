package raftkv.ports;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that a node's long-lived calls and watches share. Its limit shrinks as the state and the
 * connections grow. That only refuses new watches and lock waiters; open ones are never ended.
 * Thread-safe.
 */
public final class StreamHeap {
  /** What an idle long-lived call takes. */
  public static final int CALL_BYTES = 4 << 10;

  private final AtomicLong used = new AtomicLong();
  private volatile long limit = Long.MAX_VALUE;

  public void setLimit(long bytes) {
    limit = bytes;
  }

  /** Counts these bytes as used, or as free again if they are negative. */
  public void charge(long bytes) {
    used.addAndGet(bytes);
  }

  public long usedBytes() {
    return used.get();
  }

  /**
   * Whether a connection or stream that holds this much may take more. It must leave as much free
   * as it holds, so a client that leaks watches cannot take all.
   */
  public boolean hasRoomFor(long heldBytes) {
    return used.get() + heldBytes < limit;
  }
}

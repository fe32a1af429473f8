package raftkv.ports;

import java.util.concurrent.atomic.AtomicLong;

/**
 * The heap that a node's long-lived calls and watches share. Its limit shrinks as the state and the
 * connections grow. That only refuses new watches and lock waiters. Open ones are never ended: all
 * nodes are equally full, and their clients would retry without a pause. Thread-safe.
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

  /** Whether the limit has shrunk so far that the streams exceed it by more than an eighth. */
  public boolean isOverdrawn() {
    return used.get() - limit > limit / 8;
  }

  /** The same as {@link #isLargeShare(long, long)}, for this heap's limit. */
  public boolean isLargeShare(long heldBytes) {
    return isLargeShare(heldBytes, limit);
  }

  /**
   * Whether a client holds so much of a limit that it counts as the cause of a shortage. Such a
   * client leaks watches, or wants more than any node admits, so it must not retry.
   */
  public static boolean isLargeShare(long held, long limit) {
    return held >= limit / 4;
  }
}

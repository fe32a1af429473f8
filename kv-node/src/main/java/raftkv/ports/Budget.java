package raftkv.ports;

/**
 * Limits the number of items that wait or are under way, and their total size. One item always
 * fits, even if it is larger than the limit.
 */
public final class Budget {
  private final int maxCount;
  private final long maxBytes;

  private int count;

  private long bytes;

  public Budget(int maxCount, long maxBytes) {
    this.maxCount = maxCount;
    this.maxBytes = maxBytes;
  }

  /** A budget that limits only the bytes. */
  public static Budget ofBytes(long maxBytes) {
    return new Budget(Integer.MAX_VALUE, maxBytes);
  }

  /** The budget for writes that one node forwards to another. */
  public static Budget ofForwards() {
    return new Budget(Transport.MAX_FORWARDS, Transport.MAX_FORWARD_BYTES);
  }

  /** Whether an item of this size fits. */
  public boolean hasRoom(int sizeBytes) {
    return count == 0 || (count < maxCount && bytes + sizeBytes <= maxBytes);
  }

  /** Adds an item if it fits; returns whether it did. */
  public boolean begin(int sizeBytes) {
    if (!hasRoom(sizeBytes)) {
      return false;
    }
    add(sizeBytes);
    return true;
  }

  /** Adds an item without checking the limits. */
  public void add(int sizeBytes) {
    count++;
    bytes += sizeBytes;
  }

  /** The number of items. */
  public int count() {
    return count;
  }

  /** The total size of the items. */
  public long bytes() {
    return bytes;
  }

  /** Removes all items. */
  public void clear() {
    count = 0;
    bytes = 0;
  }

  /** Removes an item. */
  public void end(int sizeBytes) {
    count--;
    bytes -= sizeBytes;
  }
}

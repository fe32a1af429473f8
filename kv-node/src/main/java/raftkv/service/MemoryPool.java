package raftkv.service;

/**
 * A number of bytes that connections share. Each connection may use a quarter. Owned by the loop.
 */
final class MemoryPool {
  private static final int SHARES = 4;

  private final long capacity;
  private long used;

  MemoryPool(long capacity) {
    this.capacity = capacity;
  }

  long used() {
    return used;
  }

  /** An empty pool accepts any size, so that no message of a stream waits forever. */
  boolean fits(long bytes) {
    return used == 0 || used + bytes <= capacity;
  }

  /** What one connection holds of the pool. */
  final class Account {
    private long held;

    boolean fitsShare(long bytes) {
      return fitsShares(1, bytes);
    }

    /** The last message may exceed the share, if it leaves some of the pool to others. */
    boolean fitsShares(int shares, long bytes) {
      boolean belowShare = held < capacity / SHARES * shares && held + bytes <= capacity / 8 * 7;
      return fits(bytes) && (held == 0 || belowShare);
    }

    void add(long bytes) {
      held += bytes;
      used += bytes;
    }
  }
}

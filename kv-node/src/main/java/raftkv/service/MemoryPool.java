package raftkv.service;

/**
 * A number of bytes that connections share. A connection's share is a fraction of what is still
 * free, so a few connections that never release anything do not use the pool up. Owned by the loop.
 */
final class MemoryPool {
  private final long capacity;
  private final int shareDivisor;
  private final int overdraftDivisor;
  private long used;

  /**
   * Creates an empty pool.
   *
   * @param shareDivisor a connection stops at the free bytes divided by this. With 3, the first one
   *     stops at a quarter of the pool, and four leave at least 31% of it
   * @param overdraftDivisor the same for a message that cannot wait
   */
  MemoryPool(long capacity, int shareDivisor, int overdraftDivisor) {
    this.capacity = capacity;
    this.shareDivisor = shareDivisor;
    this.overdraftDivisor = overdraftDivisor;
  }

  long used() {
    return used;
  }

  long free() {
    return capacity - used;
  }

  /** An empty pool accepts any size, so that no message of a stream waits forever. */
  boolean fits(long bytes) {
    return used == 0 || bytes <= free();
  }

  /** What one connection holds of the pool. */
  final class Account {
    private long held;

    boolean isEmpty() {
      return held == 0;
    }

    boolean fitsShare(long bytes) {
      return fitsBelow(free() / shareDivisor, bytes);
    }

    boolean fitsOverdraft(long bytes) {
      return fitsBelow(free() / overdraftDivisor, bytes);
    }

    /** The last message may exceed the limit, if it leaves some of the pool to others. */
    private boolean fitsBelow(long limit, long bytes) {
      return fits(bytes) && (isEmpty() || (held < limit && held + bytes <= capacity / 8 * 7));
    }

    void add(long bytes) {
      held += bytes;
      used += bytes;
    }
  }
}

package raftkv.node.limits;

import raftkv.ports.LimitBook;
import raftkv.ports.MemoryPlan;

/** The rules for dropping history (ADR 63). Each returns the oldest revision to keep. */
final class Retention {
  private static final long UNLIMITED = Long.MAX_VALUE;

  /**
   * Dropped values leave the disk two checkpoints later. Until then the node writes about five
   * times a checkpoint's size, which is three times the state's heap, and a small state more.
   */
  private static final long RESERVE_PER_HEAP_BYTE = 3;

  private static final long MIN_RESERVE_BYTES = 256L << 20;

  /** History shrinks gradually as the free space approaches the reserve. */
  private static final long HISTORY_PER_FREE_BYTE = 4;

  private Retention() {}

  /** A quiet cluster keeps expired changes, so that yesterday's watch can resume. */
  static long byAge(LimitBook book, long expiredRevision) {
    long allowance = MemoryPlan.minHistory(book.smallestHeap());
    return Math.min(expiredRevision, book.oldestWithin(allowance, UNLIMITED));
  }

  static long byMemory(LimitBook book, long indexBytes) {
    return book.oldestWithin(UNLIMITED, MemoryPlan.history(book.smallestHeap(), indexBytes));
  }

  static long byDisk(LimitBook book, long freeBytes, long stateHeapBytes) {
    long spare = freeBytes - MIN_RESERVE_BYTES - RESERVE_PER_HEAP_BYTE * stateHeapBytes;
    long allowed = Math.min(spare, UNLIMITED / HISTORY_PER_FREE_BYTE) * HISTORY_PER_FREE_BYTE;
    allowed = Math.max(LimitBook.MIN_BYTES_ON_FULL_DISK, allowed);
    // A full disk accepts no put, so no later revision may ever displace one large delete.
    return book.newestBytes() > allowed
        ? book.newestRevision() + 1
        : book.oldestWithin(allowed, UNLIMITED);
  }
}

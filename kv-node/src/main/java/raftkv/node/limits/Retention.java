package raftkv.node.limits;

import raftkv.ports.LimitBook;
import raftkv.ports.MemoryPlan;

/** The rules for dropping history (ADR 63). Each returns the oldest revision to keep. */
public final class Retention {
  private static final long UNLIMITED = Long.MAX_VALUE;

  private Retention() {}

  /** A quiet cluster keeps expired changes, so that yesterday's mistake can be undone. */
  static long byAge(LimitBook book, long expiredRevision) {
    long allowance = MemoryPlan.minHistory(book.smallestHeap());
    return Math.min(expiredRevision, book.oldestWithin(allowance, UNLIMITED));
  }

  /** History yields to the rest of the state, sessions included. */
  static long byMemory(LimitBook book, long stateBytes) {
    long rest = stateBytes - book.historyHeapBytes();
    return book.oldestWithin(UNLIMITED, MemoryPlan.history(book.smallestHeap(), rest));
  }

  /** Keeps at most that many bytes, which {@code DiskBudget.historyBytes} gives for a disk. */
  public static long byDisk(LimitBook book, long allowed) {
    // A full disk accepts no put, so no later revision may ever displace one large delete.
    return book.newestBytes() > allowed
        ? book.newestRevision() + 1
        : book.oldestWithin(allowed, UNLIMITED);
  }
}

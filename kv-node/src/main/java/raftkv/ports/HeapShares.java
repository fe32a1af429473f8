package raftkv.ports;

/** How the heap of the smallest member is divided between index and history (ADR 62). */
public final class HeapShares {
  private HeapShares() {}

  /** The size of keys, small values, leases and sessions above which the store is full. */
  public static long index(long heapBytes) {
    return heapBytes / 8 * 5;
  }

  /** The history that is kept however old it is, and however large the index. */
  public static long minHistory(long heapBytes) {
    return heapBytes / 16;
  }

  /** The most heap that history may take. Apply enforces it, so it is part of level 3. */
  public static long maxHistory(long heapBytes) {
    return heapBytes / 4;
  }

  /** The heap for history beside an index. It is at its minimum well before the store is full. */
  public static long history(long heapBytes, long indexBytes) {
    long left = heapBytes / 16 * 9 - indexBytes;
    return Math.max(minHistory(heapBytes), Math.min(left, maxHistory(heapBytes)));
  }
}

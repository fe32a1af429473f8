package raftkv.service.watch;

import raftkv.ports.MemoryPlan;
import raftkv.state.model.KeyRange;
import raftkv.state.watch.Quota;

/**
 * The limits of one node's watches.
 *
 * @param nodeBytes the heap that all watches may take; those of one stream get half of it
 * @param messageBytes the size at which events continue in another message
 * @param stepsPerTurn the {@link Quota} for matching, for catching up and for sending, each
 * @param progressNanos the interval between progress notifications of a quiet watch
 */
public record WatchLimits(
    long nodeBytes, long messageBytes, long stepsPerTurn, long progressNanos) {
  /** A watch with its index node, timer and a full backlog, without its keys. */
  private static final long WATCH_BYTES = 1_024;

  /** What that backlog takes. A quiet watch has none. */
  static final long BACKLOG_BYTES = 512;

  /** The defaults: about 64,000 watches in a heap of 512 MiB, and 1 MiB or 256 messages a turn. */
  public static WatchLimits forHeap(long heapBytes) {
    return new WatchLimits(MemoryPlan.watches(heapBytes), 1 << 20, 16_384, 5_000_000_000L);
  }

  long streamBytes() {
    return nodeBytes / 2;
  }

  /** What a watch of the range is charged. */
  public static long heapBytes(KeyRange range) {
    byte[] end = range.end();
    return WATCH_BYTES + range.from().length + (end == null ? 0 : end.length);
  }
}

package raftkv.net.inbound;

import raftkv.ports.MemoryPlan;
import raftkv.ports.Transport;

/**
 * The limits of one node.
 *
 * @param streams long-lived calls; one connection may have half of them
 * @param shortCalls short calls in flight on one connection; further ones wait in the client
 * @param reservedBytes large requests that are being received or handled; further ones wait. One
 *     connection may use half
 * @param backlogBytes received data outside of these reservations; above it, calls are dropped
 * @param heapWeight a byte of the backlog counts this many times if it is on the heap
 * @param messageBytes the largest message
 */
public record InboundLimits(
    int streams,
    int shortCalls,
    long reservedBytes,
    long backlogBytes,
    int heapWeight,
    int messageBytes) {
  /** What a client may send on a stream unasked. This is HTTP/2's default. */
  public static final int WINDOW_BYTES = 65_535;

  private static final int SHORT_CALLS = 1_024;

  /** The limits that fit the heap and the direct memory of a node. */
  public static InboundLimits of(long heap, long direct, int messageBytes) {
    // More would overflow the queue of forwarded writes, which rejects instead of waiting.
    long reserved = Math.min(Transport.MAX_FORWARD_BYTES, MemoryPlan.largeRequests(heap, direct));
    long backlog = MemoryPlan.receivedData(direct);
    return new InboundLimits(
        MemoryPlan.streams(heap),
        SHORT_CALLS,
        reserved,
        backlog,
        (int) Math.max(1, backlog / MemoryPlan.streamRequests(heap)),
        messageBytes);
  }
}

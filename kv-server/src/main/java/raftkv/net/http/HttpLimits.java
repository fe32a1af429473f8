package raftkv.net.http;

import java.time.Duration;
import raftkv.ports.MemoryPlan;

/**
 * The limits of one HTTP port.
 *
 * @param receive the time from the first byte of a request to its last
 * @param idle how long a connection may have no request, or leave a response unread
 * @param headerBytes the size of all headers, and again of the request line
 * @param bodyBytes the size of one request body
 * @param bufferedBytes the size of all request bodies in memory
 * @param keepAlive whether a connection may carry more than one request
 */
public record HttpLimits(
    Duration receive,
    Duration idle,
    int headerBytes,
    int bodyBytes,
    long bufferedBytes,
    boolean keepAlive) {

  /** The limits of {@code --port} and the client port. */
  public static final HttpLimits CLIENTS =
      new HttpLimits(
          Duration.ofSeconds(10), Duration.ofMinutes(5), 8 << 10, 3 << 20, 32 << 20, true);

  /** The limits of the monitoring port. */
  public static final HttpLimits MONITORING =
      new HttpLimits(
          Duration.ofSeconds(10), Duration.ofSeconds(10), 8 << 10, 8 << 10, 2 << 20, false);

  /** The same limits, with bodies that fit into that heap. */
  public HttpLimits withinHeap(long heapBytes) {
    long buffered = Math.min(bufferedBytes, MemoryPlan.requestQueue(heapBytes));
    return new HttpLimits(receive, idle, headerBytes, bodyBytes, buffered, keepAlive);
  }

  /** Exempt from {@link #bufferedBytes}, so that large uploads cannot block lease renewals. */
  static final int SMALL_BODY_BYTES = 4 << 10;
}

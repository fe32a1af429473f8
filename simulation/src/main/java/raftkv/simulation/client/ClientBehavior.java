package raftkv.simulation.client;

/**
 * Parameters of one client.
 *
 * @param style the kind of its sessions
 * @param maxOpen maximum number of concurrent requests
 * @param thinkNanos average time between two requests
 * @param timeoutNanos deadline of a request
 * @param keys number of keys in use at a time
 * @param epochNanos time after which the clients move on to new keys
 * @param valueBytes minimum length of values
 * @param copiesRate how many of 1,000 writes are sent to several nodes at once
 * @param resendRate how many of 1,000 times an old request is sent again before a new one
 * @param transactionRate how many of 100 requests need level 2 of the state
 * @param largeRate how many of 100 values are padded so that they are kept on disk
 */
public record ClientBehavior(
    Style style,
    int maxOpen,
    long thinkNanos,
    long timeoutNanos,
    int keys,
    long epochNanos,
    int valueBytes,
    int copiesRate,
    int resendRate,
    int transactionRate,
    int largeRate) {
  /** Kinds of sessions. */
  public enum Style {
    /** A session with several concurrent requests, like the client library's. */
    WINDOWED,
    /** A session with one request at a time, without {@code ack_seq}. */
    SIMPLE,
    /** No session: each write is sent only once. */
    NAMELESS
  }
}

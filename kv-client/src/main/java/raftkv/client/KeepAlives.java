package raftkv.client;

/**
 * Chooses how a client's background keep-alives and releases travel. A call of its own never waits
 * behind other requests. But after a failover thousands can be due at once, and that many calls
 * would stall the new leader, so the excess is sent like asynchronous requests. Owned by the loop.
 */
final class KeepAlives {
  private static final int MAX_UNARY = 16;

  private int inFlight;

  /** Counts a request as in flight, and returns its call style. */
  CallStyle begin(ClientConfig config) {
    inFlight++;
    return inFlight <= MAX_UNARY ? CallStyle.UNARY : config.asyncStyle();
  }

  void end() {
    inFlight--;
  }
}

package raftkv.api.kv;

/**
 * Limits the calls and bytes of one pipeline that are in progress: from reading a call until its
 * answer has left the connection. Decides when the next message is requested. At most one is
 * requested at a time, and none after reading has ended.
 *
 * <p>Owned by the loop.
 */
final class StreamBudget {
  /** The maximum number of calls in progress, and of calls in one message. */
  static final int MAX_CALLS = 2_048;

  /** The maximum size of the requests and answers in progress. */
  static final long MAX_BYTES = 8 << 20;

  private int calls;
  private long bytes;
  private boolean asked;
  private boolean ended;

  /** Whether to request the next message. If so, it counts as requested. */
  boolean mayAsk() {
    if (asked || ended || calls >= MAX_CALLS || bytes >= MAX_BYTES) {
      return false;
    }
    asked = true;
    return true;
  }

  /**
   * Adds the calls of a message. Returns false if reading has ended; then none of them may be
   * started.
   */
  boolean take(int takenCalls, long takenBytes) {
    asked = false;
    if (ended) {
      return false;
    }
    calls += takenCalls;
    bytes += takenBytes;
    return true;
  }

  /** Replaces the size of a request by the size of its answer. */
  void exchange(long requestBytes, long answerBytes) {
    bytes += answerBytes - requestBytes;
  }

  /** Removes answers that were sent. */
  void sent(int answeredCalls, long answerBytes) {
    calls -= answeredCalls;
    bytes -= answerBytes;
  }

  /** Stops the reading. */
  void endReading() {
    ended = true;
  }

  /** Whether reading has ended and all calls that were read are answered. */
  boolean isDone() {
    return ended && calls == 0;
  }
}

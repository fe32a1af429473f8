package raftkv.client;

/**
 * Told how one copy of a request ended: exactly one of {@link #onAnswer} and {@link #onFailure} is
 * called, once, on any thread.
 */
interface ResponseCallback<A> {
  void onAnswer(A answer);

  void onFailure(ErrorReader.ParsedError error);

  /**
   * The copy waits for a connection, or for room on it. Called on the client's loop.
   *
   * @param withdraw makes the copy fail as not sent, unless it has been sent by then
   */
  default void onWaiting(Runnable withdraw) {}

  /** The copy was handed to a connection. Called on any thread. */
  default void onSent() {}

  /** Whether the copy is still worth sending. Called on the client's loop. */
  default boolean isWanted() {
    return true;
  }
}

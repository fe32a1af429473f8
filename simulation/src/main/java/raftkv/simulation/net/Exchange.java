package raftkv.simulation.net;

import java.util.function.Consumer;
import raftkv.simulation.time.SimEventLoop;

/** A request to another node. Its caller gets the first result, on the loop. */
final class Exchange<T> {
  private final SimEventLoop loop;
  private final Consumer<T> answer;
  private boolean ended;

  /** Starts the timer, at whose expiry the result is {@code unanswered}. */
  Exchange(SimEventLoop loop, long timeoutNanos, T unanswered, Consumer<T> answer) {
    this.loop = loop;
    this.answer = answer;
    loop.schedule(() -> end(unanswered), timeoutNanos);
  }

  void end(T result) {
    if (!ended) {
      ended = true;
      loop.execute(() -> answer.accept(result));
    }
  }
}

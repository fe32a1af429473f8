package raftkv.client;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a stream on their way to a blocking reader, and then its end. The stream bounds
 * it, by asking for another message only when one was taken. Thread-safe.
 */
final class Inbox<T> {
  private final Contract contract;
  private final Queue<T> messages = new ArrayDeque<>();
  private @Nullable KvException end;

  Inbox(Contract contract) {
    this.contract = contract;
  }

  synchronized void add(T message) {
    if (end == null) {
      messages.add(message);
      notifyAll();
    }
  }

  /** Only the first end counts. */
  synchronized void end(KvException why) {
    if (end == null) {
      end = why;
      notifyAll();
    }
  }

  synchronized boolean hasEnded() {
    return end != null;
  }

  /**
   * Returns the next message, or null if none arrives in time.
   *
   * @throws KvException if the stream has ended, after all its messages were returned
   */
  synchronized @Nullable T take(long patienceNanos) throws InterruptedException {
    if (patienceNanos > 0) {
      contract.checkMayBlock();
    }
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long start = System.nanoTime();
    while (messages.isEmpty()) {
      if (end != null) {
        throw end;
      }
      long waited = System.nanoTime() - start;
      if (waited >= patienceNanos) {
        return null;
      }
      TimeUnit.NANOSECONDS.timedWait(this, patienceNanos - waited);
    }
    return messages.remove();
  }
}

package raftkv.bench.load;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a fixed number of operations in flight: each answer starts the next operation. Latency is
 * measured from sending to answer. A closed loop slows down together with its target, so its tail
 * latency does not predict that of a fixed rate.
 */
public final class ClosedLoop {
  /** Starts operations. Thread-safe. */
  public interface Source {
    /** Starts the next operation. */
    void begin(Ending ending);
  }

  /** Called once when an operation has ended. */
  public interface Ending {
    /** The failure is null if the operation succeeded. */
    void ended(@Nullable Failure failure);
  }

  private final Source source;
  private final Limit limit;
  private final long start = System.nanoTime();
  private final Recorder recorder = new Recorder(start);
  private final AtomicLong begun = new AtomicLong();
  private final CountDownLatch lanes;

  private ClosedLoop(Source source, int inFlight, Limit limit) {
    this.source = source;
    this.limit = limit;
    this.lanes = new CountDownLatch(inFlight);
  }

  /** Runs until the limit is reached and all operations have ended. */
  public static Recorder.Result run(Source source, int inFlight, Limit limit)
      throws InterruptedException {
    ClosedLoop loop = new ClosedLoop(source, inFlight, limit);
    for (int lane = 0; lane < inFlight; lane++) {
      loop.sendNext(System.nanoTime());
    }
    loop.lanes.await();
    return loop.recorder.result(System.nanoTime());
  }

  /**
   * Sends operations until one stays in flight; its answer then sends the next. If an operation
   * ends within {@code begin}, this loop sends the next one. A recursive call would overflow the
   * stack if the target refused everything.
   */
  private void sendNext(long now) {
    long sent = now;
    while (!limit.isReached(begun.getAndIncrement(), sent - start)) {
      Sending sending = new Sending(sent);
      source.begin(sending);
      if (!sending.endedAtOnce()) {
        return;
      }
      sent = System.nanoTime();
    }
    lanes.countDown();
  }

  /** One operation. Only the sending thread uses the mutable fields. */
  private final class Sending implements Ending {
    private final long sent;
    private final Thread sender = Thread.currentThread();
    private boolean isSent;
    private boolean ended;

    Sending(long sent) {
      this.sent = sent;
    }

    boolean endedAtOnce() {
      isSent = true;
      return ended;
    }

    @Override
    public void ended(@Nullable Failure failure) {
      long now = System.nanoTime();
      recorder.ended(sent, now, failure);
      if (Thread.currentThread() == sender && !isSent) {
        ended = true;
      } else {
        sendNext(now);
      }
    }
  }
}

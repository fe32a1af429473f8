package raftkv.bench.load;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Keeps a fixed number of operations in flight: each answer starts the next operation. */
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
      loop.sendNext();
    }
    loop.lanes.await();
    return loop.recorder.result(System.nanoTime());
  }

  /**
   * Sends operations until one stays in flight; its answer then sends the next. If an operation
   * ends within {@code begin}, this loop sends the next one. A recursive call would overflow the
   * stack if the target refused everything.
   */
  private void sendNext() {
    while (!limit.isReached(begun.getAndIncrement(), System.nanoTime() - start)) {
      Sending sending = new Sending();
      source.begin(sending);
      if (!sending.endedAtOnce()) {
        return;
      }
    }
    lanes.countDown();
  }

  /** One operation. Only the sending thread uses the mutable fields. */
  private final class Sending implements Ending {
    private final Thread sender = Thread.currentThread();
    private boolean isSent;
    private boolean ended;

    boolean endedAtOnce() {
      isSent = true;
      return ended;
    }

    @Override
    public void ended(@Nullable Failure failure) {
      recorder.ended(failure);
      if (Thread.currentThread() == sender && !isSent) {
        ended = true;
      } else {
        sendNext();
      }
    }
  }
}

package raftkv.server.runtime;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;

/** A thread that repeats a monitoring task, independently of the event loop. */
public final class PeriodicWorker implements AutoCloseable {
  private static final Logger LOG = LogManager.getLogger("raftkv.server");

  private final Semaphore wakeUps = new Semaphore(0);
  private volatile boolean closed;

  /** A task that may block. */
  public interface Task {
    /** Runs it once. */
    void run() throws InterruptedException;
  }

  /** Starts the thread, which pauses for the interval before each run. */
  public void start(String name, Duration interval, Task task) {
    Thread thread = new Thread(() -> repeat(interval, task), name);
    thread.setDaemon(true);
    thread.start();
  }

  /** Ends the current or the next pause. */
  public void wake() {
    wakeUps.release();
  }

  private void repeat(Duration interval, Task task) {
    try {
      while (pause(interval)) {
        run(task);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns whether to go on. */
  private boolean pause(Duration interval) throws InterruptedException {
    if (!closed && wakeUps.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS)) {
      wakeUps.drainPermits();
    }
    return !closed;
  }

  /** A bug in monitoring must not stop the node, nor later runs. */
  private static void run(Task task) throws InterruptedException {
    try {
      task.run();
    } catch (RuntimeException failure) {
      LOG.error("{} failed", Thread.currentThread().getName(), failure);
    }
  }

  /** Ends the thread after the current run, without waiting for it. */
  @Override
  public void close() {
    closed = true;
    wake();
  }
}

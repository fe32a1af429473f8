package raftkv.server.runtime;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import raftkv.ports.EventLoop;
import raftkv.raft.Check;

/**
 * An event loop on the single thread of a scheduled executor. In a node this is the network's
 * thread: it reads what has arrived, and then handles it itself (docs/internals/adr/0035).
 *
 * <p>If a task throws, that is reported at once, and no other task runs afterwards. The executor
 * alone would keep the exception in a future that nobody reads.
 */
public final class ExecutorEventLoop implements EventLoop, AutoCloseable {
  private final ScheduledExecutorService executor;
  private final FatalListener fatalListener;

  // Owned by the executor's thread.
  private Thread thread = Thread.currentThread();
  private boolean ended;

  /** Creates the loop; the executor must have exactly one thread. */
  public ExecutorEventLoop(ScheduledExecutorService executor, FatalListener fatalListener) {
    this.executor = executor;
    this.fatalListener = fatalListener;
    executor.execute(() -> thread = Thread.currentThread());
  }

  @Override
  public long nowNanos() {
    return System.nanoTime();
  }

  /** Runs the task on the loop. After the end, tasks are ignored. */
  @Override
  public void execute(Runnable task) {
    try {
      executor.execute(() -> run(task));
    } catch (RejectedExecutionException afterTheEnd) {
      return;
    }
  }

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Check.that(Thread.currentThread() == thread, "timers are set on the loop");
    Future<?> timer =
        executor.schedule(() -> run(task), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  /** The failure is reported as well as thrown, because gRPC would only log it. */
  @Override
  public void checkThread() {
    Thread caller = Thread.currentThread();
    if (caller != thread) {
      IllegalStateException failure =
          new IllegalStateException("calls and messages are handled on the loop");
      fatalListener.threadFailed(caller.getName(), failure);
      throw failure;
    }
  }

  private void run(Runnable task) {
    if (ended) {
      return;
    }
    try {
      task.run();
    } catch (Throwable failure) {
      ended = true;
      fatalListener.threadFailed(thread.getName(), failure);
    }
  }

  /**
   * Runs the tasks that were given so far, waits for them, and ignores all later tasks and timers.
   * The executor's thread goes on. Can be called several times, from any thread except the loop.
   */
  @Override
  public void close() {
    CountDownLatch done = new CountDownLatch(1);
    try {
      executor.execute(() -> {
        ended = true;
        done.countDown();
      });
    } catch (RejectedExecutionException afterTheEnd) {
      return;
    }
    Threads.uninterruptibly(done::await);
  }

  @Override
  public String toString() {
    return thread.getName();
  }
}

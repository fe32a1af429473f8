package raftkv.server.runtime;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import raftkv.ports.Worker;

/**
 * A worker that runs several tasks at a time. Its threads exist only while it is in use. A running
 * task is never interrupted (safety rule 8.5).
 */
public final class ThreadPool implements Worker, AutoCloseable {
  private static final long IDLE_SECONDS = 60;

  private final ThreadPoolExecutor threads;
  private final FatalListener fatalListener;

  public ThreadPool(String name, int size, FatalListener fatalListener) {
    this.fatalListener = fatalListener;
    this.threads =
        new ThreadPoolExecutor(
            size,
            size,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            task -> {
              Thread thread = new Thread(task, name);
              thread.setDaemon(true);
              return thread;
            },
            new ThreadPoolExecutor.DiscardPolicy());
    threads.allowCoreThreadTimeOut(true);
  }

  @Override
  public void execute(Runnable task) {
    threads.execute(() -> {
      try {
        task.run();
      } catch (Throwable failure) {
        fatalListener.threadFailed(Thread.currentThread().getName(), failure);
      }
    });
  }

  /** Ends after the tasks that were given so far, and waits for that. Later ones are dropped. */
  @Override
  public void close() {
    threads.shutdown();
    Threads.uninterruptibly(() -> threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS));
  }
}

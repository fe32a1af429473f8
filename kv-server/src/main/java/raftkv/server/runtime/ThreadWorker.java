package raftkv.server.runtime;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import raftkv.ports.Worker;

/**
 * A worker with its own thread. It is never interrupted, not even by {@link #close}: an interrupt
 * during a write would close the file (safety rule 8.5).
 */
public final class ThreadWorker implements Worker, AutoCloseable {
  private static final Runnable END = () -> {};

  /** A {@code LinkedTransferQueue} would spin and yield before the thread parks. */
  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  private final FatalListener fatalListener;
  private final Thread thread;

  private ThreadWorker(String name, FatalListener fatalListener) {
    this.fatalListener = fatalListener;
    this.thread = new Thread(this::run, name);
  }

  /** Starts a worker on a new thread with that name. */
  public static ThreadWorker start(String name, FatalListener fatalListener) {
    ThreadWorker worker = new ThreadWorker(name, fatalListener);
    worker.thread.setDaemon(true);
    worker.thread.start();
    return worker;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /**
   * Ends after the tasks that were given so far, and waits for that. Can be called several times.
   */
  @Override
  public void close() {
    tasks.add(END);
    Threads.join(thread);
  }

  private void run() {
    try {
      boolean running = true;
      while (running) {
        running = runNext();
      }
    } catch (Throwable failure) {
      fatalListener.threadFailed(thread.getName(), failure);
    }
  }

  /**
   * A method of its own, so that no variable keeps a finished task's data while the thread waits.
   */
  @SuppressWarnings("ReferenceEquality") // the identity is meant
  private boolean runNext() {
    Runnable task = take();
    task.run();
    return task != END;
  }

  /**
   * Waits for the next task. Clears interrupts, since they would close the file of the next write.
   */
  private Runnable take() {
    while (true) {
      try {
        Runnable task = tasks.take();
        Thread.interrupted();
        return task;
      } catch (InterruptedException dropped) {
        // The interrupt is ignored, and the worker goes on.
      }
    }
  }

  @Override
  public String toString() {
    return thread.getName();
  }
}

package raftkv.storage.wal;

import java.util.concurrent.ConcurrentLinkedDeque;
import raftkv.ports.Worker;

/**
 * A worker on the test's thread, which takes tasks from any thread. It runs a task when it is told
 * to, or at once, but never one inside another.
 */
public final class TaskQueue implements Worker {
  private final ConcurrentLinkedDeque<Runnable> tasks = new ConcurrentLinkedDeque<>();
  private boolean atOnce;
  private boolean running;

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    if (atOnce) {
      runAll();
    }
  }

  /** Runs the oldest task, if there is one. */
  public boolean runOne() {
    Runnable task = tasks.poll();
    if (task != null) {
      task.run();
    }
    return task != null;
  }

  /** Runs each task at once from now on, which {@code close} needs on a single thread. */
  public void runAtOnce() {
    atOnce = true;
    runAll();
  }

  private void runAll() {
    if (!running) {
      running = true;
      while (!tasks.isEmpty()) {
        runOne();
      }
      running = false;
    }
  }
}

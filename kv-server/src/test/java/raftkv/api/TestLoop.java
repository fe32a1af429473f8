package raftkv.api;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import raftkv.ports.EventLoop;

/**
 * Runs tasks at once, in order, or holds them back until the test releases them. Timers with a
 * delay run when the test says so.
 */
final class TestLoop implements EventLoop {
  private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
  private final List<Runnable> timers = new ArrayList<>();

  /** Moves the clock, without running timers. */
  long elapsedNanos;

  private boolean running;
  private boolean held;

  @Override
  public long nowNanos() {
    return ScriptedRequests.NOW + elapsedNanos;
  }

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
    drain();
  }

  void hold() {
    held = true;
  }

  void release() {
    held = false;
    drain();
  }

  private void drain() {
    if (running || held) {
      return;
    }
    running = true;
    for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
      task.run();
    }
    running = false;
  }

  @Override
  public void checkThread() {}

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    if (delayNanos == 0) {
      execute(task);
      return () -> tasks.remove(task);
    }
    timers.add(task);
    return () -> timers.remove(task);
  }

  int timerCount() {
    return timers.size();
  }

  /** Runs the timers that are set now. */
  void runTimers() {
    List<Runnable> due = List.copyOf(timers);
    timers.clear();
    due.forEach(this::execute);
  }
}

package raftkv.service.auth;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.PriorityQueue;
import java.util.Queue;
import raftkv.ports.EventLoop;

/** A loop whose clock the test advances, and a worker that runs when the test says so. */
public final class ManualLoop implements EventLoop {
  final Deque<Runnable> worker = new ArrayDeque<>();

  private record Scheduled(long atNanos, Runnable task) {}

  private final Queue<Scheduled> timers =
      new PriorityQueue<>(Comparator.comparingLong(Scheduled::atNanos));
  private long now;

  @Override
  public long nowNanos() {
    return now;
  }

  @Override
  public void execute(Runnable task) {
    task.run();
  }

  @Override
  public void checkThread() {}

  @Override
  public Timer schedule(Runnable task, long delayNanos) {
    Scheduled timer = new Scheduled(now + delayNanos, task);
    timers.add(timer);
    return () -> timers.remove(timer);
  }

  public void advance(long nanos) {
    now += nanos;
    while (!timers.isEmpty() && timers.element().atNanos <= now) {
      timers.remove().task.run();
    }
  }

  void drainWorker() {
    while (!worker.isEmpty()) {
      worker.remove().run();
    }
  }
}

package raftkv.service.auth;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import raftkv.ports.EventLoop;
import raftkv.ports.Outcome;
import raftkv.ports.Refusal;
import raftkv.ports.Worker;

/**
 * Runs bcrypt jobs on a worker, one at a time. Client addresses take turns, and share the waiting
 * places evenly, so one address cannot starve another. Owned by the loop.
 */
final class HashingQueue {
  static final int PLACES = 16;

  private static final Refusal FULL = Refusal.overloaded("queued password checks");

  private final EventLoop loop;
  private final Worker worker;

  /** The waiting jobs by address, in the order of their turns. No queue is empty. */
  private final Map<String, Deque<Job<?>>> queues = new LinkedHashMap<>();

  private int waiting;
  private boolean busy;

  private record Job<T>(Supplier<T> work, Consumer<Outcome<T>> done) {
    /** Runs on the worker, and returns what the loop has to do. */
    Runnable run() {
      Outcome<T> result = Outcome.of(work.get());
      return () -> done.accept(result);
    }

    void refuse() {
      done.accept(Outcome.refused(FULL));
    }
  }

  HashingQueue(EventLoop loop, Worker worker) {
    this.loop = loop;
    this.worker = worker;
  }

  /** Runs the work, unless it finds no place or loses it. Neither argument may throw. */
  <T> void submit(String address, Supplier<T> work, Consumer<Outcome<T>> done) {
    Deque<Job<?>> own = queues.computeIfAbsent(address, any -> new ArrayDeque<>());
    own.add(new Job<>(work, done));
    waiting++;
    if (!busy) {
      startNext();
    } else if (waiting > PLACES) {
      evict(own);
    }
  }

  /** Refuses the newest job of the address that has the most. On a tie, the newcomer loses. */
  private void evict(Deque<Job<?>> newcomer) {
    Deque<Job<?>> longest = Collections.max(queues.values(), Comparator.comparingInt(Deque::size));
    Job<?> evicted = (longest.size() > newcomer.size() ? longest : newcomer).removeLast();
    waiting--;
    queues.values().removeIf(Deque::isEmpty);
    evicted.refuse();
  }

  private void startNext() {
    busy = waiting > 0;
    if (!busy) {
      return;
    }
    Map.Entry<String, Deque<Job<?>>> first = queues.entrySet().iterator().next();
    String address = first.getKey();
    Deque<Job<?>> queue = first.getValue();
    Job<?> job = queue.remove();
    waiting--;
    queues.remove(address);
    if (!queue.isEmpty()) {
      queues.put(address, queue);
    }
    worker.execute(
        () -> {
          Runnable report = job.run();
          loop.execute(
              () -> {
                report.run();
                startNext();
              });
        });
  }
}

package raftkv.service.auth;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import raftkv.errors.Outcome;
import raftkv.errors.Refusal;
import raftkv.ports.EventLoop;
import raftkv.ports.Worker;

/**
 * Runs bcrypt jobs on a worker, one at a time. Client addresses take turns, and share the waiting
 * places evenly, so one address cannot starve another. A job waits only if it can be expected to
 * finish before its deadline. Owned by the loop.
 */
final class HashingQueue {
  /** About half a minute of work. */
  static final int PLACES = 512;

  private static final long TYPICAL_JOB_NANOS = TimeUnit.MILLISECONDS.toNanos(60);

  private static final Refusal FULL = Refusal.overloaded("queued password checks");

  private final EventLoop loop;
  private final Worker worker;

  /** The waiting jobs by address, in the order of their turns. No queue is empty. */
  private final Map<String, Deque<Job<?>>> queues = new LinkedHashMap<>();

  private int waiting;
  private boolean busy;

  /** A moving average of the time from one job's start to the next. */
  private long jobNanos = TYPICAL_JOB_NANOS;

  private record Job<T>(Supplier<T> work, LongSupplier deadlineNanos, Consumer<Outcome<T>> done) {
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

  /**
   * Runs the work, unless it finds no place, loses it, or would be late. No argument may throw.
   *
   * @param deadlineNanos may move to a later time while the job waits
   */
  <T> void submit(
      String address, LongSupplier deadlineNanos, Supplier<T> work, Consumer<Outcome<T>> done) {
    Job<T> job = new Job<>(work, deadlineNanos, done);
    if (busy && (jobsAhead(address) + 1) * jobNanos > deadlineNanos.getAsLong() - loop.nowNanos()) {
      job.refuse();
      return;
    }
    Deque<Job<?>> own = queues.computeIfAbsent(address, any -> new ArrayDeque<>());
    own.add(job);
    waiting++;
    if (!busy) {
      startNext();
    } else if (waiting > PLACES) {
      evict(own);
    }
  }

  /** The running job, and those whose turn comes before that of a new one from this address. */
  private int jobsAhead(String address) {
    Deque<Job<?>> own = queues.get(address);
    int turns = own == null ? 1 : own.size() + 1;
    return 1 + queues.values().stream().mapToInt(queue -> Math.min(queue.size(), turns)).sum();
  }

  /** Other addresses or a slow worker can make a job late after it was admitted. */
  private void dropExpired() {
    long now = loop.nowNanos();
    List<Job<?>> expired = new ArrayList<>();
    for (Deque<Job<?>> queue : queues.values()) {
      queue.removeIf(job -> job.deadlineNanos.getAsLong() - now <= 0 && expired.add(job));
    }
    waiting -= expired.size();
    queues.values().removeIf(Deque::isEmpty);
    expired.forEach(Job::refuse);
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
    long start = loop.nowNanos();
    worker.execute(() -> {
      Runnable report = job.run();
      loop.execute(() -> {
        // Capped, so that one long pause does not make the queue refuse everybody.
        long took = Math.min(loop.nowNanos() - start, jobNanos + 4 * TYPICAL_JOB_NANOS);
        jobNanos += (took - jobNanos) / 8;
        report.run();
        dropExpired();
        startNext();
      });
    });
  }
}

package raftkv.node;

import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.BooleanSupplier;
import raftkv.ports.EventLoop;

/** A queue of events on virtual time. The same calls always give the same run. */
public final class VirtualTime {
  public static final long MILLI = 1_000_000L;

  private record Event(long atNanos, long sequence, Runnable task) implements Comparable<Event> {
    @Override
    public int compareTo(Event other) {
      int byTime = Long.compare(atNanos, other.atNanos);
      return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
    }
  }

  private final PriorityQueue<Event> events = new PriorityQueue<>();
  private long nowNanos = 1_000 * MILLI;
  private long sequences;

  public long nowNanos() {
    return nowNanos;
  }

  void after(long delayNanos, Runnable task) {
    events.add(new Event(nowNanos + Math.max(0, delayNanos), sequences++, task));
  }

  /** Lets the given time pass. */
  public void pass(long nanos) {
    long until = nowNanos + nanos;
    while (!events.isEmpty() && events.peek().atNanos() <= until) {
      next();
    }
    nowNanos = until;
  }

  /** Lets time pass until the condition holds. Returns false if it does not within the limit. */
  boolean passUntil(BooleanSupplier holds, long limitNanos) {
    long until = nowNanos + limitNanos;
    while (!holds.getAsBoolean()) {
      if (events.isEmpty() || events.peek().atNanos() > until) {
        nowNanos = until;
        return false;
      }
      next();
    }
    return true;
  }

  /** Lets time pass during the present event, as if the process were paused. */
  void pauseProcess(long nanos) {
    nowNanos += nanos;
  }

  private void next() {
    Event event = events.remove();
    nowNanos = Math.max(nowNanos, event.atNanos());
    event.task().run();
  }

  /** An event loop on this time, for one run of a process. */
  public final class Loop implements EventLoop {
    private boolean dead;
    private boolean paused;
    private final ArrayList<Runnable> held = new ArrayList<>();

    @Override
    public long nowNanos() {
      return nowNanos;
    }

    @Override
    public void execute(Runnable task) {
      after(0, () -> run(task));
    }

    @Override
    public void checkThread() {}

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      boolean[] cancelled = new boolean[1];
      after(
          delayNanos,
          () -> {
            if (!cancelled[0]) {
              run(task);
            }
          });
      return () -> cancelled[0] = true;
    }

    private void run(Runnable task) {
      if (paused) {
        held.add(task);
      } else if (!dead) {
        task.run();
      }
    }

    /** Kills the process: none of its tasks runs any more. */
    void kill() {
      dead = true;
    }

    /** Pauses the process: its tasks wait. */
    void pause() {
      paused = true;
    }

    void resume() {
      paused = false;
      List<Runnable> tasks = List.copyOf(held);
      held.clear();
      tasks.forEach(this::execute);
    }
  }
}

package raftkv.simulation.time;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The virtual clock, in nanoseconds, and the queue of events, ordered by time and then sequence.
 */
public final class Timeline {
  /** One microsecond. */
  public static final long MICRO = 1_000L;

  /** One millisecond. */
  public static final long MILLI = 1_000_000L;

  /** One second. */
  public static final long SECOND = 1_000_000_000L;

  private static final int CHILDREN = 4;

  /**
   * A heap with four children per node: it costs half as much as {@link java.util.PriorityQueue}.
   * Cancelled events stay in it until their time.
   */
  private @Nullable Event[] events = new Event[1_024];

  private int size;
  private long baseNanos;
  private long nowNanos;
  private long sequences;
  private boolean onEventLoop;

  /** A scheduled task that can be cancelled. */
  public static final class Event {
    private final long atNanos;
    private final long sequence;
    private @Nullable Runnable task;

    private Event(long atNanos, long sequence, Runnable task) {
      this.atNanos = atNanos;
      this.sequence = sequence;
      this.task = task;
    }

    /** Cancels the event; does nothing if it has already run. */
    public void cancel() {
      task = null;
    }

    private boolean isBefore(Event other) {
      return atNanos < other.atNanos || (atNanos == other.atNanos && sequence < other.sequence);
    }
  }

  /** The clock of the running task: {@link #baseNanos} plus the time that the task has taken. */
  public long nowNanos() {
    return nowNanos;
  }

  /** When the current event began. No later event runs before this time. */
  public long baseNanos() {
    return baseNanos;
  }

  /** Advances the clock of the running task. */
  public void spend(long nanos) {
    nowNanos += nanos;
  }

  /** Whether the running task has taken time, so that its clock is ahead of the others'. */
  public boolean isAhead() {
    return nowNanos > baseNanos;
  }

  /** Schedules a task, with a delay from {@link #nowNanos}. */
  public Event after(long delayNanos, Runnable task) {
    return at(nowNanos + Math.max(0, delayNanos), task);
  }

  /** Schedules a task at that time, or at {@link #baseNanos} if that is later. */
  public Event at(long atNanos, Runnable task) {
    Event event = new Event(Math.max(atNanos, baseNanos), sequences++, task);
    add(event);
    return event;
  }

  /** Time of the next event; {@link Long#MAX_VALUE} if there is none. */
  public long nextNanos() {
    return size == 0 ? Long.MAX_VALUE : eventAt(0).atNanos;
  }

  /** Whether the running task belongs to a node's event loop. */
  public boolean isOnEventLoop() {
    return onEventLoop;
  }

  /** Marks the running task as one of an event loop. */
  void enterEventLoop() {
    onEventLoop = true;
  }

  /** Runs the next event. */
  public void runNext() {
    Event event = removeFirst();
    baseNanos = event.atNanos;
    nowNanos = baseNanos;
    Runnable task = event.task;
    if (task != null) {
      event.task = null;
      task.run();
      onEventLoop = false;
    }
  }

  private Event eventAt(int place) {
    return Objects.requireNonNull(events[place]);
  }

  private void add(Event event) {
    if (size == events.length) {
      events = Arrays.copyOf(events, 2 * size);
    }
    int place = size++;
    while (place > 0) {
      int parent = (place - 1) / CHILDREN;
      Event above = eventAt(parent);
      if (above.isBefore(event)) {
        break;
      }
      events[place] = above;
      place = parent;
    }
    events[place] = event;
  }

  private Event removeFirst() {
    Event first = eventAt(0);
    Event last = eventAt(--size);
    events[size] = null;
    int place = 0;
    int least = leastChild(place);
    while (least < size && eventAt(least).isBefore(last)) {
      events[place] = eventAt(least);
      place = least;
      least = leastChild(place);
    }
    if (size > 0) {
      events[place] = last;
    }
    return first;
  }

  /** Index of the child with the earliest event; at least {@code size} if there is no child. */
  private int leastChild(int parent) {
    int first = CHILDREN * parent + 1;
    int least = first;
    for (int child = first + 1; child < Math.min(first + CHILDREN, size); child++) {
      least = eventAt(child).isBefore(eventAt(least)) ? child : least;
    }
    return least;
  }

  /** Advances the clock to a time that is not after the next event. */
  public void idleUntil(long atNanos) {
    baseNanos = Math.max(baseNanos, atNanos);
    nowNanos = baseNanos;
  }
}

package raftkv.node.turn;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Check;

/**
 * All deadlines of one node. Thousands of waiting requests share one timer of the loop. Tasks with
 * the same time run in the order in which they were added. Owned by the loop.
 *
 * <p>Most requests have the same timeout, so a new deadline is usually the latest one. Such a
 * deadline is appended to a linked list, where adding and removing take constant time. All others
 * are in a binary heap.
 */
public final class DeadlineQueue {
  private @Nullable Deadline first;
  private @Nullable Deadline last;
  private int listSize;

  private Deadline[] heap = new Deadline[64];
  private int heapSize;
  private long sequences;

  /** A task with its time. */
  public static final class Deadline {
    private static final int NOWHERE = -1;
    private static final int IN_LIST = -2;

    private final long nanos;
    private final long sequence;
    private final Runnable task;

    /** The position in the heap, or one of the constants. */
    private int place = NOWHERE;

    /** The neighbours in the list. */
    private @Nullable Deadline previous;

    private @Nullable Deadline following;

    private Deadline(long nanos, long sequence, Runnable task) {
      this.nanos = nanos;
      this.sequence = sequence;
      this.task = task;
    }

    /** Rises with each task that is added. */
    long sequence() {
      return sequence;
    }

    private boolean isBefore(Deadline other) {
      return nanos < other.nanos || (nanos == other.nanos && sequence < other.sequence);
    }
  }

  /** Runs the task at the given time unless it is cancelled. */
  public Deadline at(long nanos, Runnable task) {
    Deadline deadline = new Deadline(nanos, sequences++, task);
    if (last == null || last.nanos <= nanos) {
      appendToList(deadline);
    } else {
      addToHeap(deadline);
    }
    return deadline;
  }

  /** Cancels a task; does nothing if the task has run. */
  public void cancel(Deadline deadline) {
    if (deadline.place == Deadline.IN_LIST) {
      removeFromList(deadline);
    } else if (deadline.place != Deadline.NOWHERE) {
      removeFromHeap(deadline);
    }
  }

  /** The time of the next task; {@code Long.MAX_VALUE} if there is none. */
  public long nextNanos() {
    Deadline next = next();
    return next == null ? Long.MAX_VALUE : next.nanos;
  }

  /** Runs all tasks that are due, including those that are added meanwhile. */
  public void expire(long nowNanos) {
    for (Deadline due = next(); due != null && due.nanos <= nowNanos; due = next()) {
      cancel(due);
      due.task.run();
    }
  }

  int size() {
    return listSize + heapSize;
  }

  private @Nullable Deadline next() {
    Deadline inList = first;
    Deadline inHeap = heapSize == 0 ? null : heap[0];
    if (inList == null || inHeap == null) {
      return inList == null ? inHeap : inList;
    }
    return inHeap.isBefore(inList) ? inHeap : inList;
  }

  private void appendToList(Deadline deadline) {
    Deadline end = last;
    if (end == null) {
      first = deadline;
    } else {
      end.following = deadline;
    }
    deadline.previous = end;
    deadline.place = Deadline.IN_LIST;
    last = deadline;
    listSize++;
  }

  private void removeFromList(Deadline deadline) {
    Deadline previous = deadline.previous;
    Deadline following = deadline.following;
    if (previous == null) {
      first = following;
    } else {
      previous.following = following;
    }
    if (following == null) {
      last = previous;
    } else {
      following.previous = previous;
    }
    deadline.previous = null;
    deadline.following = null;
    deadline.place = Deadline.NOWHERE;
    listSize--;
  }

  private void addToHeap(Deadline deadline) {
    if (heapSize == heap.length) {
      heap = Arrays.copyOf(heap, heapSize * 2);
    }
    put(deadline, heapSize++);
    up(deadline.place);
  }

  private void removeFromHeap(Deadline deadline) {
    int hole = deadline.place;
    deadline.place = Deadline.NOWHERE;
    Deadline end = heap[--heapSize];
    heap[heapSize] = null;
    if (end != deadline) {
      put(end, hole);
      up(hole);
      down(end.place);
    }
  }

  private void put(Deadline deadline, int place) {
    heap[place] = deadline;
    deadline.place = place;
  }

  private void up(int from) {
    Deadline moving = heap[from];
    int place = from;
    while (place > 0 && moving.isBefore(heap[(place - 1) / 2])) {
      put(heap[(place - 1) / 2], place);
      place = (place - 1) / 2;
    }
    put(moving, place);
  }

  private void down(int from) {
    Deadline moving = heap[from];
    int place = from;
    while (2 * place + 1 < heapSize) {
      int child = 2 * place + 1;
      if (child + 1 < heapSize && heap[child + 1].isBefore(heap[child])) {
        child++;
      }
      if (!heap[child].isBefore(moving)) {
        break;
      }
      put(heap[child], place);
      place = child;
    }
    put(moving, place);
    Check.that(place < heapSize, "the position is in the heap");
  }
}

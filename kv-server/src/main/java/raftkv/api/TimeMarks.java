package raftkv.api;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.ports.EventLoop;
import raftkv.raft.ClusterId;
import raftkv.state.KvStateMachine;
import raftkv.state.store.History;

/**
 * Relates log indexes to wall-clock time, which log entries do not carry. Each second, a node that
 * is caught up notes its applied index. An idle period keeps only its first and last mark, and the
 * last is saved when the period ends, so an idle node writes nothing.
 *
 * <p>A missing mark is harmless, because clients refuse a time in a gap. A wrong one is not, so all
 * marks are discarded when the clock is set: they were taken by a clock that was off. Owned by the
 * loop.
 */
public final class TimeMarks {
  /** A day of continuous writes. */
  public static final int CAPACITY = 86_400;

  /** Small enough for a response that reserves no memory. */
  static final int PAGE_SIZE = 2_048;

  private static final Logger LOG = LogManager.getLogger("raftkv.server");
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long MAX_CLOCK_STEP_MILLIS = 2_000;

  private final ArrayDeque<Mark> marks = new ArrayDeque<>();
  private final Store store;
  private final LongSupplier wallMillis;

  /** The wall clock minus the monotonic clock at the last sample. */
  private @Nullable Long clockOffsetMillis;

  /** Saves the last mark of the current idle period; null if there is nothing to save. */
  private @Nullable Runnable saveIdleEnd;

  /** The last result of {@link #millisSince}, because every status request asks for it. */
  private @Nullable Mark found;

  private long foundFor;

  /** At this time, in Unix milliseconds, the node was caught up and had applied this index. */
  public record Mark(long index, long millis) {}

  /**
   * Marks, oldest first.
   *
   * @param more whether later ones follow
   */
  public record Page(List<Mark> marks, boolean more, long nowMillis) {}

  /** Keeps marks across restarts. Its methods never block or fail, but it may lose marks. */
  public interface Store {
    /** Adds a mark that is later than all others. */
    void append(ClusterId cluster, Mark mark);

    /** Removes all marks. */
    void clear();
  }

  /** Continues the saved marks, which are in order of time. */
  public TimeMarks(List<Mark> saved, Store store, LongSupplier wallMillis) {
    this.store = store;
    this.wallMillis = wallMillis;
    saved.stream().filter(this::follows).forEachOrdered(this::remember);
  }

  /** Takes a mark each second, until the loop ends. Can be called from any thread. */
  public void follow(EventLoop loop, Requests requests) {
    loop.execute(() -> check(loop, requests));
  }

  private void check(EventLoop loop, Requests requests) {
    sample(
        requests,
        mark -> {
          ClusterId cluster = requests.header().clusterId();
          if (mark != null && cluster != null) {
            add(cluster, mark);
          }
          loop.schedule(() -> check(loop, requests), INTERVAL_NANOS);
        });
  }

  /** Passes on a mark for the present, or null if this node cannot vouch for one. */
  private void sample(Requests requests, Consumer<@Nullable Mark> result) {
    ReadRequest.Stale caughtUp = new ReadRequest.Stale(0, INTERVAL_NANOS);
    requests.read(
        new ReadRequest(caughtUp, requests.nowNanos() + INTERVAL_NANOS / 2),
        applied -> {
          long nanos = requests.nowNanos();
          long millis = wallMillis.getAsLong();
          // A pause between the two readings would look like a step of the clock.
          if (requests.nowNanos() - nanos > INTERVAL_NANOS) {
            result.accept(null);
            return;
          }
          checkClock(millis, nanos);
          Mark mark = applied.isDone() ? new Mark(applied.get(), millis) : null;
          result.accept(mark != null && follows(mark) ? mark : null);
        });
  }

  private void checkClock(long millis, long nanos) {
    long offset = millis - TimeUnit.NANOSECONDS.toMillis(nanos);
    Long previous = clockOffsetMillis;
    clockOffsetMillis = offset;
    if (marks.isEmpty()) {
      return;
    }
    // Across a restart, only a step back is visible.
    long step = previous == null ? Math.min(0, millis - marks.getLast().millis) : offset - previous;
    if (Math.abs(step) > MAX_CLOCK_STEP_MILLIS) {
      LOG.info("the system clock jumped by {} ms: discarding this node's time marks", step);
      marks.clear();
      found = null;
      saveIdleEnd = null;
      store.clear();
    }
  }

  private boolean follows(Mark mark) {
    Mark last = marks.peekLast();
    return last == null || (mark.millis > last.millis && mark.index >= last.index);
  }

  private void add(ClusterId cluster, Mark mark) {
    if (!marks.isEmpty() && marks.getLast().index == mark.index) {
      saveIdleEnd = () -> store.append(cluster, mark);
    } else {
      flush();
      store.append(cluster, mark);
    }
    remember(mark);
  }

  private void remember(Mark mark) {
    Mark last = marks.pollLast();
    boolean extendsIdlePeriod = !marks.isEmpty() && marks.getLast().index == mark.index;
    if (last != null && !extendsIdlePeriod) {
      marks.add(last);
    }
    marks.add(mark);
    if (marks.size() > CAPACITY) {
      marks.removeFirst();
    }
  }

  /** Saves the end of the current idle period. Also called once the loop has ended. */
  public void flush() {
    if (saveIdleEnd != null) {
      saveIdleEnd.run();
      saveIdleEnd = null;
    }
  }

  /** Reads the marks from the last one below an index. The last page ends with the present. */
  public void read(long fromIndex, Requests requests, Consumer<Page> result) {
    sample(requests, present -> result.accept(page(fromIndex, present)));
  }

  /** The marks from one index up to another, which is excluded; oldest first. */
  public List<Mark> between(long fromIndex, long toIndex) {
    return marks.stream().filter(mark -> mark.index >= fromIndex && mark.index < toIndex).toList();
  }

  /**
   * A lower bound for the age of the history. The node's own figure starts at its last restart, so
   * this also consults the marks.
   */
  public long historyAgeNanos(KvStateMachine machine, NodeStatus.StoreStatus store) {
    History.View history = machine.history();
    long ageMillis = history == null ? 0 : millisSince(history.oldest);
    return Math.max(store.historyAgeNanos(), TimeUnit.MILLISECONDS.toNanos(ageMillis));
  }

  /** The time since the first mark at or above an index; 0 if there is none. */
  long millisSince(long index) {
    if (found == null || foundFor != index) {
      found = marks.stream().filter(mark -> mark.index >= index).findFirst().orElse(null);
      foundFor = index;
    }
    return found == null ? 0 : wallMillis.getAsLong() - found.millis;
  }

  private Page page(long fromIndex, @Nullable Mark present) {
    List<Mark> page = new ArrayList<>();
    for (Mark mark : marks) {
      if (mark.index < fromIndex) {
        page.clear();
      }
      page.add(mark);
      if (page.size() == PAGE_SIZE) {
        return new Page(page, true, wallMillis.getAsLong());
      }
    }
    if (present != null) {
      page.add(present);
    }
    return new Page(page, false, wallMillis.getAsLong());
  }
}

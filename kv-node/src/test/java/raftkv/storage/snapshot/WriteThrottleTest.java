package raftkv.storage.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.junit.jupiter.api.Test;
import raftkv.ports.EventLoop;

/** Writing a snapshot leaves most of the disk's time to the log. */
final class WriteThrottleTest {
  private static final long MILLI = 1_000_000;

  /** The time of 1 MiB at 64 MiB a second. */
  private static final long GAP = 15_625_000;

  private final LoopOfNumbers loop = new LoopOfNumbers();
  private final WriteThrottle throttle = WriteThrottle.of(loop, () -> this.logWrites);
  private final List<Long> begun = new ArrayList<>();
  private long logWrites;
  private boolean isLogBusy = true;

  /** A loop on which time only passes between tasks. */
  private static final class LoopOfNumbers implements EventLoop {
    private record Due(long nanos, int number, Runnable task) {}

    private final PriorityQueue<Due> queue =
        new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingInt(Due::number));
    private long now;
    private int number;

    @Override
    public long nowNanos() {
      return now;
    }

    @Override
    public void execute(Runnable task) {
      schedule(task, 0);
    }

    @Override
    public void checkThread() {}

    @Override
    public Timer schedule(Runnable task, long delayNanos) {
      queue.add(new Due(now + delayNanos, number++, task));
      return () -> {};
    }

    void run() {
      for (Due next = queue.poll(); next != null; next = queue.poll()) {
        now = Math.max(now, next.nanos());
        next.task().run();
      }
    }
  }

  /** Runs that many steps, each of that duration, one after the other. */
  private void steps(int left, long tookNanos) {
    if (left > 0) {
      logWrites += isLogBusy ? 1 : 0;
      throttle.next(() -> {
        begun.add(loop.now);
        loop.now += tookNanos;
        steps(left - 1, tookNanos);
      });
    }
  }

  @Test
  void stepsBeginNoFasterThanTheRateAllows() {
    steps(5, 3 * MILLI);
    loop.run();

    assertThat(begun).containsExactly(0L, GAP, 2 * GAP, 3 * GAP, 4 * GAP);
  }

  @Test
  void theLimitEndsWhenTheLogIsQuietAndReturnsWithItsNextWrite() {
    isLogBusy = false;
    logWrites++;
    steps(20, MILLI);
    loop.run();
    logWrites++;
    steps(2, MILLI);
    loop.run();

    long quiet = WriteThrottle.QUIET_NANOS;
    long last = quiet + 3 * MILLI;
    assertThat(begun.subList(15, 22))
        .containsExactly(
            quiet - GAP, quiet, quiet + MILLI, quiet + 2 * MILLI, last, last + GAP, last + 2 * GAP);
  }

  @Test
  void aRetryWaitsAlsoWhenTheLogIsQuiet() {
    throttle.retry(() -> begun.add(loop.now));
    loop.run();

    assertThat(begun).containsExactly(GAP);
  }

  /** There is no burst after slow steps. */
  @Test
  void slowStepsRunWithoutPauseAndWithoutALaterBurst() {
    steps(3, 40 * MILLI);
    loop.run();
    steps(3, MILLI);
    loop.run();

    assertThat(begun)
        .containsExactly(
            0L, 40 * MILLI, 80 * MILLI, 120 * MILLI, 120 * MILLI + GAP, 120 * MILLI + 2 * GAP);
  }
}

package raftkv.client;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Notices when the wall clock jumps ahead of the monotonic one: the machine has slept, or the clock
 * was set. Timers follow the monotonic clock, so they would be late. It checks only while there are
 * listeners. Owned by the loop.
 */
final class SleepDetector {
  /** The interval between checks, and the smallest jump that counts. */
  private static final long CHECK_NANOS = 100_000_000L;

  private final ClientLoop loop;
  private final SharedTimer timer;
  private final Set<Runnable> listeners = new LinkedHashSet<>();
  private Moment checked;

  SleepDetector(ClientLoop loop) {
    this.loop = loop;
    this.timer = new SharedTimer(loop, nowNanos -> check());
    this.checked = loop.now();
  }

  void add(Runnable listener) {
    if (listeners.isEmpty()) {
      checked = loop.now();
      timer.fireBy(checked.nanos() + CHECK_NANOS);
    }
    listeners.add(listener);
  }

  void remove(Runnable listener) {
    listeners.remove(listener);
  }

  private long check() {
    Moment now = loop.now();
    long jumpNanos = now.nanosSince(checked) - (now.nanos() - checked.nanos());
    checked = now;
    if (jumpNanos >= CHECK_NANOS) {
      List.copyOf(listeners).forEach(Runnable::run);
    }
    return listeners.isEmpty() ? SharedTimer.NEVER : CHECK_NANOS;
  }
}

package raftkv.storage.snapshot;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import raftkv.ports.EventLoop;

/**
 * Limits how fast a snapshot is written, so that writes to the log find disk and processor free in
 * between. While nothing is written to the log, there is no limit.
 */
@FunctionalInterface
public interface WriteThrottle {
  /** The limit, for writing and for reading back. */
  long BYTES_PER_SECOND = 64L << 20;

  /** How long the limit holds after a write to the log. */
  long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Runs the next step when its time has come, on any thread. Can be called from any thread. */
  void next(Runnable step);

  /** The same for a step that has failed, which waits even if there is no limit. */
  default void retry(Runnable step) {
    next(step);
  }

  /**
   * A throttle for steps of about {@link SnapshotSaver#STEP_BYTES}, with the loop as its timer.
   *
   * @param logWrites counts the writes to the log; called on the loop
   */
  static WriteThrottle of(EventLoop loop, LongSupplier logWrites) {
    return new WriteThrottle() {
      private static final long GAP_NANOS =
          1_000_000_000L * SnapshotSaver.STEP_BYTES / BYTES_PER_SECOND;

      // Owned by the loop.
      private long nextNanos = loop.nowNanos();

      private long quietFromNanos = nextNanos;
      private long seenWrites;

      @Override
      public void next(Runnable step) {
        loop.execute(() -> onLoop(step));
      }

      @Override
      public void retry(Runnable step) {
        loop.execute(() -> loop.schedule(step, GAP_NANOS));
      }

      private void onLoop(Runnable step) {
        long now = loop.nowNanos();
        if (logWrites.getAsLong() != seenWrites) {
          seenWrites = logWrites.getAsLong();
          quietFromNanos = now + QUIET_NANOS;
        }
        long early = now - quietFromNanos < 0 ? Math.max(0, nextNanos - now) : 0;
        nextNanos = now + early + GAP_NANOS;
        if (early > 0) {
          loop.schedule(step, early);
        } else {
          step.run();
        }
      }
    };
  }
}

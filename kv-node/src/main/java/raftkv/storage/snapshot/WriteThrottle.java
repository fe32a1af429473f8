package raftkv.storage.snapshot;

import raftkv.ports.EventLoop;

/**
 * Limits how fast a snapshot is written, so that writes to the log find disk and processor free in
 * between.
 */
@FunctionalInterface
public interface WriteThrottle {
  /** The limit, for writing and for reading back. */
  long BYTES_PER_SECOND = 64L << 20;

  /** Runs the next step when its time has come, on any thread. Can be called from any thread. */
  void next(Runnable step);

  /** A throttle for steps of about {@link SnapshotSaver#STEP_BYTES}, with the loop as its timer. */
  static WriteThrottle of(EventLoop loop) {
    return new WriteThrottle() {
      private static final long GAP_NANOS =
          1_000_000_000L * SnapshotSaver.STEP_BYTES / BYTES_PER_SECOND;

      /** Owned by the loop. */
      private long nextNanos = loop.nowNanos();

      @Override
      public void next(Runnable step) {
        loop.execute(() -> onLoop(step));
      }

      private void onLoop(Runnable step) {
        long early = nextNanos - loop.nowNanos();
        nextNanos += GAP_NANOS + Math.max(0, -early);
        if (early > 0) {
          loop.schedule(step, early);
        } else {
          step.run();
        }
      }
    };
  }
}

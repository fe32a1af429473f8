package raftkv.storage.wal;

/**
 * The log's clock and timer. Both methods can be called from the disk worker and the file worker.
 */
public interface WalTimer {
  /** Monotonic time in nanoseconds, from an arbitrary origin. */
  long nowNanos();

  /** Runs a task once after the delay, on any thread. The task must not block. */
  void schedule(Runnable task, long delayNanos);
}

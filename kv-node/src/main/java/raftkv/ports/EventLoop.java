package raftkv.ports;

/**
 * The single thread of a node, and its clock. It runs the Raft core, applies entries and answers
 * requests. In production it is a scheduled executor, in simulation a priority queue over virtual
 * time.
 */
public interface EventLoop {
  /** Monotonic time in nanoseconds; only differences have a meaning. */
  long nowNanos();

  /** Runs the task on the loop, after all tasks given before. Can be called from any thread. */
  void execute(Runnable task);

  /** Runs the task on the loop after the delay. Called on the loop. */
  Timer schedule(Runnable task, long delayNanos);

  /**
   * Fails the node unless the caller runs on the loop's thread. For code that has no locks, and
   * that gRPC or the transport calls directly (ADR 35).
   */
  void checkThread();

  /** A scheduled task. */
  interface Timer {
    /** Cancels the task unless it has begun. Called on the loop. */
    void cancel();
  }
}

package raftkv.ports;

/**
 * A thread for blocking work, mostly file calls. Runs its tasks one after the other, unless it is
 * said to be a pool. In simulation each worker has its own virtual clock. A worker must not be
 * interrupted: an interrupt closes the file that it is writing to.
 */
public interface Worker {
  /** Queues a task. Can be called from any thread. If a task throws, the process ends. */
  void execute(Runnable task);
}

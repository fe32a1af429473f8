package raftkv.server.runtime;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Ends the process: now, after a timeout, or on a signal. */
public final class ProcessEnd {
  private ProcessEnd() {}

  /** Ends the process at once, without shutdown hooks. */
  public static void halt(int exitCode) {
    Runtime.getRuntime().halt(exitCode);
  }

  /** Ends the process in this way after that time, even if other threads hang. */
  public static void haltAfter(long nanos, int exitCode) {
    Thread watchdog = new Thread(() -> sleepThenHalt(nanos, exitCode), "kv-end");
    watchdog.setDaemon(true);
    watchdog.start();
  }

  /** Blocks until another thread ends the process. */
  public static void awaitHalt() {
    while (true) {
      LockSupport.park();
    }
  }

  /** Runs the task on a thread of that name when the process is told to end (SIGTERM, Ctrl-C). */
  public static void whenAsked(String threadName, Runnable task) {
    Runtime.getRuntime().addShutdownHook(new Thread(task, threadName));
  }

  private static void sleepThenHalt(long nanos, int exitCode) {
    long end = System.nanoTime() + nanos;
    for (long left = nanos; left > 0; left = end - System.nanoTime()) {
      LockSupport.parkNanos(Math.max(left, TimeUnit.MILLISECONDS.toNanos(1)));
    }
    halt(exitCode);
  }
}

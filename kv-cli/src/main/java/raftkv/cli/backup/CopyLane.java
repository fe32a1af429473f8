package raftkv.cli.backup;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import raftkv.cli.common.FileError;

/** A thread of the off-site copy that repeats one pass, and logs its failures. */
final class CopyLane {
  private static final Duration POLL = Duration.ofMillis(100);
  private static final Duration WAIT_PAUSE = Duration.ofSeconds(1);
  private static final Duration FAILURE_PAUSE = Duration.ofSeconds(10);

  private final String name;
  private final Pass pass;
  private final String activity;
  private final ArchiverLog log;
  private final ArchiverClock clock;
  private final Thread thread;
  private long dueNanos;
  private volatile boolean isWoken = true;
  private volatile boolean isLastPassDue;
  private volatile boolean isStopped;

  interface Pass {
    /** Returns the time from its start to the next pass's, or null if it could not begin yet. */
    @Nullable Duration run() throws IOException, InterruptedException;
  }

  /** The activity completes the sentence "... works again". */
  CopyLane(String name, Pass pass, String activity, ArchiverLog log, ArchiverClock clock) {
    this.name = "copy-" + name;
    this.pass = pass;
    this.activity = activity;
    this.log = log;
    this.clock = clock;
    this.thread = new Thread(this::repeat, "kv-cli-" + this.name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Makes the next pass due now. */
  void wake() {
    isWoken = true;
  }

  void stop() {
    isStopped = true;
    thread.interrupt();
  }

  /** Stops after one more pass, or after the timeout. */
  void stopAfterPass(Duration timeout) {
    isLastPassDue = true;
    try {
      thread.join(timeout.toMillis());
    } catch (InterruptedException again) {
      // The thread is a daemon.
    }
    stop();
  }

  private void repeat() {
    try {
      while (!isStopped && !isLastPassDue) {
        runIfDue();
        clock.sleep(POLL);
      }
      if (!isStopped) {
        wake();
        runIfDue();
      }
    } catch (InterruptedException stopped) {
      // The archiver ends.
    }
  }

  /** No fault of the bucket or its client may end the archiver. */
  void runIfDue() throws InterruptedException {
    long startNanos = clock.nanos();
    if (!isWoken && startNanos - dueNanos < 0) {
      return;
    }
    isWoken = false;
    try {
      Duration pause = pass.run();
      dueNanos = startNanos + (pause == null ? WAIT_PAUSE : pause).toNanos();
      if (pause != null && log.clear(name)) {
        log.info(activity + " works again");
      }
    } catch (IOException | RuntimeException failed) {
      dueNanos = startNanos + FAILURE_PAUSE.toNanos();
      if (!isStopped) {
        log.warn(name, "the off-site copy is behind, will retry: " + FileError.describe(failed));
      }
    }
  }
}

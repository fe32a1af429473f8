package raftkv.api;

import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import raftkv.ports.EventLoop;

/**
 * Logs calls that were refused or failed, at most one line a second. A faulty client can send
 * thousands of calls a second, and they must not flood the log. Owned by the loop.
 */
final class RefusalLog {
  private static final Logger LOG = LogManager.getLogger(RefusalLog.class);
  private static final long INTERVAL_NANOS = 1_000_000_000L;

  private final EventLoop loop;

  /** Refusals since the last line. */
  private long unlogged;

  private long lastNanos;
  private boolean logged;

  RefusalLog(EventLoop loop) {
    this.loop = loop;
  }

  /** Logs the refusal, or counts it for the next line. */
  void refused(String what, String why) {
    if (isDue()) {
      LOG.warn("refused {}: {}{}", what, why, others());
    }
  }

  /** Logs why a call cannot be answered, or counts it for the next line. */
  void fault(RuntimeException fault) {
    if (isDue()) {
      LOG.warn("internal error while handling a call{}", others(), fault);
    }
  }

  private boolean isDue() {
    loop.checkThread();
    long now = loop.nowNanos();
    if (logged && now - lastNanos < INTERVAL_NANOS) {
      unlogged++;
      return false;
    }
    logged = true;
    lastNanos = now;
    return true;
  }

  private String others() {
    String others = unlogged == 0 ? "" : " (and " + unlogged + " similar messages suppressed)";
    unlogged = 0;
    return others;
  }
}

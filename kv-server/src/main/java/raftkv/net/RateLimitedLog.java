package raftkv.net;

import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Logs warnings about connections, each subject at most once every ten seconds: a peer that is
 * refused dials again and again, and must not fill the disk with log lines.
 */
public final class RateLimitedLog {
  static final long INTERVAL_NANOS = 10_000_000_000L;

  private static final Logger LOG = LogManager.getLogger(RateLimitedLog.class);

  private final LongSupplier nowNanos;

  /** Guarded by this: TrustMonitor logs on a worker. */
  private final TreeMap<String, Long> lastNanos = new TreeMap<>();

  public RateLimitedLog(LongSupplier nowNanos) {
    this.nowNanos = nowNanos;
  }

  /** Logs the warning, unless one about the same subject was logged in the last ten seconds. */
  public void warn(String subject, String sentence) {
    if (isDue(subject)) {
      LOG.warn("{}: {}", subject, sentence);
    }
  }

  public void warnIfPresent(String subject, @Nullable String sentence) {
    if (sentence != null) {
      warn(subject, sentence);
    }
  }

  public synchronized boolean isDue(String subject) {
    long now = nowNanos.getAsLong();
    Long last = lastNanos.get(subject);
    if (last != null && now - last < INTERVAL_NANOS) {
      return false;
    }
    lastNanos.put(subject, now);
    return true;
  }
}

package raftkv.net;

import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.Logger;
import org.jspecify.annotations.Nullable;

/**
 * Logs warnings about connections, each subject at most once every ten seconds, and the same words
 * once a minute: a peer that is refused dials again and again, and must not fill the disk with log
 * lines.
 */
public final class RateLimitedLog {
  static final long INTERVAL_NANOS = 10_000_000_000L;

  static final long REPEAT_NANOS = 60_000_000_000L;

  private static final Logger LOG = LogManager.getLogger(RateLimitedLog.class);

  private final LongSupplier nowNanos;

  /** Guarded by this: TrustMonitor logs on a worker. */
  private final TreeMap<String, Line> lastLines = new TreeMap<>();

  private record Line(String sentence, long nanos) {}

  public RateLimitedLog(LongSupplier nowNanos) {
    this.nowNanos = nowNanos;
  }

  /** Logs the warning if it is due. */
  public void warn(String subject, String sentence) {
    if (isDue(subject, sentence)) {
      LOG.warn("{}: {}", subject, sentence);
    }
  }

  public void warnIfPresent(String subject, @Nullable String sentence) {
    if (sentence != null) {
      warn(subject, sentence);
    }
  }

  synchronized boolean isDue(String subject, String sentence) {
    long now = nowNanos.getAsLong();
    Line last = lastLines.get(subject);
    if (last != null
        && now - last.nanos < (last.sentence.equals(sentence) ? REPEAT_NANOS : INTERVAL_NANOS)) {
      return false;
    }
    lastLines.put(subject, new Line(sentence, now));
    return true;
  }
}

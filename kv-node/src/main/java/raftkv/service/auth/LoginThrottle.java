package raftkv.service.auth;

import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Bytes;

/**
 * Spaces out the logins of a name from an address after repeated guesses: 1 s after the fifth,
 * doubling up to 30 s. A guess counts as a failure from its start, so that concurrent ones wait
 * behind it. Other addresses are not affected, so guessing cannot lock a user out. Owned by the
 * loop.
 */
final class LoginThrottle {
  static final int FREE_FAILURES = 5;
  static final int MAX_TRACKED = 16_384;
  static final long FIRST_DELAY_NANOS = TimeUnit.SECONDS.toNanos(1);
  static final long MAX_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);
  static final long FORGET_NANOS = TimeUnit.MINUTES.toNanos(15);

  /** In the order of their last failure. */
  private final SequencedMap<Bytes, Failures> bySource = new LinkedHashMap<>();

  private static final class Failures {
    int count;

    /** When the last guess started, or will start. */
    long lastNanos;

    long delayNanos() {
      int doublings = Math.min(count - FREE_FAILURES, Integer.SIZE - 2);
      return doublings < 0 ? 0 : Math.min(FIRST_DELAY_NANOS << doublings, MAX_DELAY_NANOS);
    }
  }

  /** How long the next attempt has to wait. */
  long delayNanos(Bytes source, long nowNanos) {
    Failures failures = recent(source, nowNanos);
    return failures == null
        ? 0
        : Math.max(0, failures.lastNanos + failures.delayNanos() - nowNanos);
  }

  /** Counts a guess that starts at this time, once its delay has passed. */
  void guessed(Bytes source, long startNanos) {
    Failures failures = recent(source, startNanos);
    if (failures == null) {
      failures = new Failures();
    }
    failures.count++;
    failures.lastNanos = startNanos;
    bySource.remove(source);
    bySource.put(source, failures);
    if (bySource.size() > MAX_TRACKED) {
      bySource.pollFirstEntry();
    }
  }

  private @Nullable Failures recent(Bytes source, long nowNanos) {
    Failures failures = bySource.get(source);
    return failures == null || nowNanos - failures.lastNanos > FORGET_NANOS ? null : failures;
  }

  void succeeded(Bytes source) {
    bySource.remove(source);
  }
}

package raftkv.client;

import java.time.Duration;
import java.util.Objects;

/**
 * Options of {@link KvClient#tryLock} and {@link KvClient#tryElect}.
 *
 * @param ttl how long the lock survives without a keep-alive. It should exceed a leader election,
 *     which can take a few seconds
 * @param patience how long to wait for the lock; zero not to wait
 */
public record LockOptions(Duration ttl, Duration patience) {
  /** The patience for waiting indefinitely. */
  public static final Duration FOREVER = Duration.ofDays(36_500);

  /** A TTL of 10 s; waits indefinitely. */
  public static final LockOptions DEFAULT = new LockOptions(Duration.ofSeconds(10), FOREVER);

  /** Rejects null. */
  public LockOptions {
    Objects.requireNonNull(ttl, "ttl");
    Objects.requireNonNull(patience, "patience");
  }

  /** Returns a copy with another TTL. */
  public LockOptions withTtl(Duration other) {
    return new LockOptions(other, patience);
  }

  /** Returns a copy with another patience. */
  public LockOptions withPatience(Duration other) {
    return new LockOptions(ttl, other);
  }
}

package raftkv.node.turn;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Where new token keys come from, and how often.
 *
 * @param random must be cryptographically strong in production
 * @param wallMillis dates the keys and tokens
 * @param rotationNanos must exceed the lifetime, because an unused token survives only one rotation
 * @param lifetime how long a token stays valid without being used
 */
public record TokenKeySource(
    RandomGenerator random, LongSupplier wallMillis, long rotationNanos, Duration lifetime) {

  /** For tokens that last half as long as a key. */
  public TokenKeySource(RandomGenerator random, LongSupplier wallMillis, long rotationNanos) {
    this(random, wallMillis, rotationNanos, Duration.ofNanos(rotationNanos / 2));
  }

  /** Rotates daily, unless tokens last too long for that. */
  public static TokenKeySource of(
      RandomGenerator random, LongSupplier wallMillis, Duration lifetime) {
    long rotationNanos = Math.max(Duration.ofDays(1).toNanos(), 2 * lifetime.toNanos());
    return new TokenKeySource(random, wallMillis, rotationNanos, lifetime);
  }
}

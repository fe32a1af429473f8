package raftkv.node.turn;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * Where new token keys come from, and how often.
 *
 * @param random must be cryptographically strong in production
 * @param wallMillis dates the keys
 * @param rotationNanos must exceed the lifetime of a token, which survives only one rotation
 */
public record TokenKeySource(RandomGenerator random, LongSupplier wallMillis, long rotationNanos) {
  public static TokenKeySource daily(RandomGenerator random, LongSupplier wallMillis) {
    return new TokenKeySource(random, wallMillis, TimeUnit.DAYS.toNanos(1));
  }
}

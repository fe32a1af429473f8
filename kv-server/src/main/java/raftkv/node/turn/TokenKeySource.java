package raftkv.node.turn;

import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Where new token keys come from, and how often.
 *
 * @param random must be cryptographically strong in production
 * @param rotationNanos must exceed the lifetime of a token, which survives only one rotation
 */
public record TokenKeySource(RandomGenerator random, long rotationNanos) {
  public static TokenKeySource daily(RandomGenerator random) {
    return new TokenKeySource(random, TimeUnit.DAYS.toNanos(1));
  }
}

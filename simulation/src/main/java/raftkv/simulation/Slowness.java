package raftkv.simulation;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.time.Timeline;

/**
 * The links or disks of a seed that is slow for its whole run. The standard seeds that end in 7
 * are, and they take turns at four kinds of slowness.
 *
 * @param distanceNanos the least latency of a link, which varies by a quarter; 0 for the usual one
 * @param bytesPerSecond the bandwidth of a link; 0 for no limit
 * @param forceNanos the average time of an fsync, which varies by half; 0 for the usual one
 */
record Slowness(long distanceNanos, long bytesPerSecond, long forceNanos) {
  static final Slowness NONE = new Slowness(0, 0, 0);

  private static final long MEGABIT = 125_000;

  static Slowness of(long seed, Scenario scenario) {
    boolean isStandard = scenario.equals(Scenario.STANDARD);
    if (!isStandard || seed % 10 != 7) {
      return NONE;
    }
    RandomGenerator random = new Xoshiro256(-seed);
    long distance = Xoshiro256.between(random, 80, 160) * Timeline.MILLI;
    long bandwidth = Xoshiro256.between(random, 1, 4) * MEGABIT;
    long force = Xoshiro256.between(random, 100, 333) * Timeline.MILLI;
    return switch ((int) (seed / 10 % 4)) {
      case 0 -> new Slowness(distance, 0, 0);
      case 1 -> new Slowness(0, bandwidth, 0);
      case 2 -> new Slowness(0, 0, force);
      default -> new Slowness(distance / 2, bandwidth, force / 2);
    };
  }

  boolean isSlow() {
    return !equals(NONE);
  }
}

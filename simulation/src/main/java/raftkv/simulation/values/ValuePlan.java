package raftkv.simulation.values;

import java.util.random.RandomGenerator;
import raftkv.ports.FormatLevel;
import raftkv.raft.Xoshiro256;

/**
 * How a seed uses large values.
 *
 * @param largeRate how many of 100 values are large enough to be kept on disk
 * @param cacheBytes the size of the value cache
 * @param fileBytes the size of new value files
 * @param openFiles how many value files stay open
 * @param firstLevel the level at which the cluster starts, before an upgrade
 */
public record ValuePlan(
    int largeRate, long cacheBytes, int fileBytes, int openFiles, int firstLevel) {
  /** The plan for a level that keeps all values in memory. Its file size only sets the reserve. */
  public static ValuePlan inMemory(int level) {
    return new ValuePlan(0, 0, 64 << 10, 16, level);
  }

  /** Draws the plan of a seed. Half of all seeds start at an old level. */
  public static ValuePlan draw(RandomGenerator random, boolean changesMembers) {
    int served = FormatLevel.SERVED.number();
    int lowest = changesMembers ? FormatLevel.ON_DISK.number() : 1;
    return new ValuePlan(
        oneOf(random, 10, 25, 50),
        oneOf(random, 0, 0, 2 << 10, 16 << 10, 1 << 20),
        oneOf(random, 4 << 10, 16 << 10, 64 << 10),
        oneOf(random, 0, 2, 64),
        Math.max(lowest, oneOf(random, 1, 2, served, served, served, served, 3, served - 1)));
  }

  private static int oneOf(RandomGenerator random, int... choices) {
    return choices[(int) Xoshiro256.between(random, 0, choices.length - 1L)];
  }
}

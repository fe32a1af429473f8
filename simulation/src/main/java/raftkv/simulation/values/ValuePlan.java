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
 * @param firstLevel the level at which the cluster starts, before a rolling upgrade
 */
public record ValuePlan(
    int largeRate, long cacheBytes, int fileBytes, int openFiles, int firstLevel) {
  /** The plan for a level that keeps all values in memory. Its file size only sets the reserve. */
  public static ValuePlan inMemory(int level) {
    return new ValuePlan(0, 0, 64 << 10, 16, level);
  }

  /** Draws the plan of a seed that ends at the given level. */
  public static ValuePlan draw(RandomGenerator random, int level) {
    return !FormatLevel.of(level).storesValuesOnDisk()
        ? inMemory(level)
        : new ValuePlan(
            oneOf(random, 10, 25, 50),
            oneOf(random, 0, 0, 2 << 10, 16 << 10, 1 << 20),
            oneOf(random, 4 << 10, 16 << 10, 64 << 10),
            oneOf(random, 0, 2, 64),
            oneOf(random, 1, 2, level, level, level, level, 3, Math.max(3, level - 1)));
  }

  private static int oneOf(RandomGenerator random, int... choices) {
    return choices[(int) Xoshiro256.between(random, 0, choices.length - 1L)];
  }
}

package raftkv.simulation.node;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;

/**
 * Limits that are so low that the simulator's tiny data reaches them.
 *
 * @param commandBytes the largest command that fits into a log entry
 * @param uncommittedEntries the leader holds further writes back
 */
public record Pressure(int commandBytes, int uncommittedEntries) {
  /** Lowers no limit. */
  public static final Pressure NONE = new Pressure(Integer.MAX_VALUE, Integer.MAX_VALUE);

  /** Lowers each limit in some of the seeds. */
  public static Pressure draw(RandomGenerator random) {
    return new Pressure(
        sometimes(random, 200, 600, NONE.commandBytes),
        sometimes(random, 4, 16, NONE.uncommittedEntries));
  }

  private static int sometimes(RandomGenerator random, int min, int max, int otherwise) {
    return Xoshiro256.between(random, 0, 2) == 0
        ? (int) Xoshiro256.between(random, min, max)
        : otherwise;
  }
}

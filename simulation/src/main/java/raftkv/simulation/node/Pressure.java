package raftkv.simulation.node;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.simulation.time.Timeline;

/**
 * Limits that are so low that the simulator's tiny data reaches them.
 *
 * @param commandBytes the largest command that fits into a log entry
 * @param uncommittedEntries the leader holds further writes back
 * @param outbound the memory for responses and watch events
 * @param readWork the keys that a turn reads; larger reads go to the read worker
 * @param cachedLogBytes older log entries are read from the disk
 */
public record Pressure(
    int commandBytes,
    int uncommittedEntries,
    OutboundBudget.Limits outbound,
    long readWork,
    long cachedLogBytes) {
  /** Lowers no limit. */
  public static final Pressure NONE =
      new Pressure(
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          OutboundBudget.Limits.of(1 << 30),
          KvService.READ_WORK_PER_TURN,
          Long.MAX_VALUE);

  /** Lowers each limit in some of the seeds. */
  public static Pressure draw(RandomGenerator random) {
    return new Pressure(
        sometimes(random, 200, 600, NONE.commandBytes),
        sometimes(random, 4, 16, NONE.uncommittedEntries),
        Xoshiro256.between(random, 0, 1) == 0 ? tinyBudget(random) : NONE.outbound,
        sometimes(random, 1, 16, (int) NONE.readWork),
        Xoshiro256.between(random, 0, 4) == 0
            ? NONE.cachedLogBytes
            : 1L << Xoshiro256.between(random, 4, 13));
  }

  /** Holds one or a few of the largest responses: a value of 3,000 bytes with its predecessor. */
  private static OutboundBudget.Limits tinyBudget(RandomGenerator random) {
    long capacityBytes = Xoshiro256.between(random, 10, 24) << 10;
    return new OutboundBudget.Limits(capacityBytes, 32, 256, 1 << 10, 64 << 10, Timeline.SECOND);
  }

  private static int sometimes(RandomGenerator random, int min, int max, int otherwise) {
    return Xoshiro256.between(random, 0, 2) == 0
        ? (int) Xoshiro256.between(random, min, max)
        : otherwise;
  }
}

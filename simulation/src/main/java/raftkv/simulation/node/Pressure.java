package raftkv.simulation.node;

import java.util.random.RandomGenerator;
import raftkv.boot.RequestLayer;
import raftkv.raft.Xoshiro256;
import raftkv.service.KvService;
import raftkv.service.OutboundBudget;
import raftkv.service.activity.Cost;
import raftkv.service.watch.WatchLimits;
import raftkv.simulation.time.Timeline;

/**
 * Limits that are so low that the simulator's tiny data reaches them.
 *
 * @param commandBytes the largest command that fits into a log entry
 * @param uncommittedEntries the leader holds further writes back
 * @param requests the limits of the request layer
 * @param cachedLogBytes older log entries are read from the disk
 * @param pinnedBytes the replaced entries that a checkpoint may keep; apply pauses soon after
 */
public record Pressure(
    int commandBytes,
    int uncommittedEntries,
    RequestLayer.Limits requests,
    long cachedLogBytes,
    long pinnedBytes) {
  private static final long AMPLE_BYTES = 1 << 30;

  /** Lowers no limit. */
  public static final Pressure NONE =
      new Pressure(
          Integer.MAX_VALUE,
          Integer.MAX_VALUE,
          RequestLayer.Limits.of(AMPLE_BYTES, AMPLE_BYTES),
          Long.MAX_VALUE,
          Long.MAX_VALUE);

  /** Lowers each limit in some of the seeds. */
  public static Pressure draw(RandomGenerator random) {
    RequestLayer.Limits requests =
        NONE.requests
            .withOutbound(outbound(random))
            .withWrites(writes(random))
            .withReadWorkPerTurn(sometimes(random, 1, 16, (int) KvService.READ_WORK_PER_TURN))
            .withWatches(watches(powerOfTwo(random, 8, 15), powerOfTwo(random, 4, 14)));
    return new Pressure(
        sometimes(random, 200, 600, NONE.commandBytes),
        sometimes(random, 4, 16, NONE.uncommittedEntries),
        requests,
        Xoshiro256.between(random, 0, 4) == 0 ? NONE.cachedLogBytes : powerOfTwo(random, 4, 13),
        random.nextBoolean() ? NONE.pinnedBytes : powerOfTwo(random, 7, 12));
  }

  /** The production limits of entries, log cache and watch messages, scaled to this segment. */
  public static Pressure scaledDown(int segmentBytes) {
    RequestLayer.Limits requests =
        NONE.requests
            .withOutbound(budget(AMPLE_BYTES, segmentBytes / 64))
            .withWatches(watches(segmentBytes / 16, 64));
    return new Pressure(
        segmentBytes / 4, NONE.uncommittedEntries, requests, segmentBytes, NONE.pinnedBytes);
  }

  public Pressure withPinnedBytes(long bytes) {
    return new Pressure(commandBytes, uncommittedEntries, requests, cachedLogBytes, bytes);
  }

  /** Whether a few writes fill the write window. */
  public boolean hasNarrowWindow() {
    return requests.writes().maxCost() < KvService.WRITE_WINDOW_COST;
  }

  /**
   * In half of the seeds, the budget holds only one or a few of the largest responses: a value of
   * 3,000 bytes with its predecessor.
   */
  private static OutboundBudget.Limits outbound(RandomGenerator random) {
    long capacityBytes =
        random.nextBoolean() ? Xoshiro256.between(random, 10, 24) << 10 : AMPLE_BYTES;
    return budget(capacityBytes, powerOfTwo(random, 10, 14));
  }

  private static OutboundBudget.Limits budget(long capacityBytes, long windowBytes) {
    long parkedBytes = capacityBytes < AMPLE_BYTES ? 64 << 10 : AMPLE_BYTES;
    return new OutboundBudget.Limits(
        capacityBytes, 32, 256, windowBytes, parkedBytes, Timeline.SECOND);
  }

  /** In a third of the seeds, 2 to 8 small puts are in flight, and about 8 to 32 can wait. */
  private static KvService.Writes writes(RandomGenerator random) {
    long maxCost = Xoshiro256.between(random, 2, 8) * Cost.ofWrite(1, 0);
    KvService.Writes narrow = new KvService.Writes(maxCost, powerOfTwo(random, 13, 15));
    return Xoshiro256.between(random, 0, 2) == 0 ? narrow : NONE.requests.writes();
  }

  private static WatchLimits watches(long messageBytes, long stepsPerTurn) {
    return new WatchLimits(1 << 20, messageBytes, stepsPerTurn, Timeline.SECOND);
  }

  private static long powerOfTwo(RandomGenerator random, int minExponent, int maxExponent) {
    return 1L << Xoshiro256.between(random, minExponent, maxExponent);
  }

  private static int sometimes(RandomGenerator random, int min, int max, int otherwise) {
    return Xoshiro256.between(random, 0, 2) == 0
        ? (int) Xoshiro256.between(random, min, max)
        : otherwise;
  }
}

package raftkv.simulation.net;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.time.Timeline;

/** Latency and fault rates, the same for all links. Rates are per million messages. */
public final class NetworkFaults {
  private static final int WHOLE = 1_000_000;

  private final RandomGenerator random;
  private long minLatencyNanos = 100 * Timeline.MICRO;
  private long maxLatencyNanos = 500 * Timeline.MICRO;
  private long distanceNanos;
  private long bytesPerSecond;
  private int lossRate;
  private int duplicateRate;
  private int reorderRate;

  /** A healthy network: low latency, no faults. */
  public NetworkFaults(RandomGenerator random) {
    this.random = random;
  }

  /** Sets the range of the latency. */
  public void latency(long minNanos, long maxNanos) {
    minLatencyNanos = minNanos;
    maxLatencyNanos = maxNanos;
  }

  /** Adds a latency that {@link #reset} keeps: between {@code nanos} and a quarter more. */
  public void distance(long nanos) {
    distanceNanos = nanos;
  }

  /** Limits the bandwidth of each link, also after a {@link #reset}; 0 for no limit. */
  public void bandwidth(long limitBytesPerSecond) {
    bytesPerSecond = limitBytesPerSecond;
  }

  /** How long a link is busy with that many bytes. */
  long transmissionNanos(int bytes) {
    return bytesPerSecond == 0 ? 0 : bytes * Timeline.SECOND / bytesPerSecond;
  }

  boolean hasDistance() {
    return distanceNanos > 0;
  }

  /** Sets how many messages are lost, duplicated, or delayed behind later ones. */
  public void rates(int loss, int duplicate, int reorder) {
    lossRate = loss;
    duplicateRate = duplicate;
    reorderRate = reorder;
  }

  /** Ends all faults and restores the low latency; the distance stays. */
  public void reset() {
    rates(0, 0, 0);
    latency(100 * Timeline.MICRO, 500 * Timeline.MICRO);
  }

  long latencyNanos() {
    long near = Xoshiro256.between(random, minLatencyNanos, maxLatencyNanos);
    return distanceNanos == 0
        ? near
        : near + Xoshiro256.between(random, distanceNanos, distanceNanos / 4 * 5);
  }

  /** Extra delay of a reordered message. */
  long delayNanos() {
    return Xoshiro256.between(random, maxLatencyNanos, 40 * maxLatencyNanos);
  }

  long between(long fromNanos, long toNanos) {
    return Xoshiro256.between(random, fromNanos, toNanos);
  }

  boolean loses() {
    return happens(lossRate);
  }

  boolean duplicates() {
    return happens(duplicateRate);
  }

  boolean reorders() {
    return happens(reorderRate);
  }

  private boolean happens(int rate) {
    return rate > 0 && Long.remainderUnsigned(random.nextLong(), WHOLE) < rate;
  }
}

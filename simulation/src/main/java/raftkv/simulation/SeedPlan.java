package raftkv.simulation;

import java.util.random.RandomGenerator;
import raftkv.raft.Xoshiro256;
import raftkv.simulation.client.ClientBehavior;
import raftkv.simulation.node.NodeTuning;
import raftkv.simulation.node.Pressure;
import raftkv.simulation.time.Timeline;
import raftkv.state.model.KvLimits;
import raftkv.values.ValueHandle;

/**
 * The parameters of a seed, drawn once at its start. Seeds differ in how many faults they have.
 *
 * @param nodes the number of founders
 * @param clients at the same time
 * @param faultGapNanos about how long between two faults
 * @param severity from 0 (short, gentle) to 3 (long, all at once)
 * @param lossRate messages out of a million that are lost in bad weather; likewise the others
 * @param forceNanos about how long a force takes on a healthy disk
 */
record SeedPlan(
    int nodes,
    int clients,
    long faultGapNanos,
    int severity,
    int lossRate,
    long forceNanos,
    NodeTuning tuning) {
  /** Whether a minority may be heard and hear nobody while the others have to elect a leader. */
  static final boolean DEAF_MINORITY = true;

  /** Whether a damaged node may be needed that finds its text in snapshots alone. */
  static final boolean DAMAGED_NODE_IS_NEEDED = true;

  /** Whether two replicas may differ while the third needs a snapshot. */
  static final boolean TWO_STATES_DIFFER = true;

  /** Whether nodes may be so far apart that catching up takes longer than an election timeout. */
  static final boolean DISTANCE = true;

  /** The size of the WAL segments and value files in {@link #scaledDown}. */
  static final int SCALED_FILE_BYTES = 64 << 10;

  static SeedPlan draw(RandomGenerator random, Pressure pressure, boolean cold) {
    int severity = (int) Xoshiro256.between(random, 0, 3);
    long[] gaps = {4_000, 2_000, 1_200, 600};
    int nodes = Xoshiro256.between(random, 1, 4) == 1 ? 5 : 3;
    int[] losses = {0, 1_000, 20_000, 100_000};
    long[] forces = {200, 800, 3_000, 12_000};
    return new SeedPlan(
        nodes,
        (int) Xoshiro256.between(random, 5, 7),
        gaps[severity] * Timeline.MILLI,
        severity,
        losses[(int) Xoshiro256.between(random, 0, severity)],
        forces[(int) Xoshiro256.between(random, 0, 3)] * Timeline.MICRO,
        tuning(random, severity == 0 || cold, cold, pressure));
  }

  /**
   * Nodes that stand still again and again would learn to wait for each other, and hardly ever
   * elect a leader: they learn only where little happens, or if they start cold.
   */
  private static NodeTuning tuning(
      RandomGenerator random, boolean learns, boolean cold, Pressure pressure) {
    int[] segments = {32 << 10, 64 << 10, 128 << 10};
    int[] appends = {600, 4 << 10, 256 << 10};
    long[] snapshots = {30_000, 100_000, 64L << 20};
    int[] committed = {3, 64, 1_024};
    boolean fewSessions = Xoshiro256.between(random, 0, 2) == 0;
    KvLimits limits = KvLimits.DEFAULTS.withSessionWindow(8);
    return new NodeTuning(
        segments[(int) Xoshiro256.between(random, 0, 2)],
        appends[(int) Xoshiro256.between(random, 0, 2)],
        committed[(int) Xoshiro256.between(random, 0, 2)],
        Xoshiro256.between(random, 0, 7) == 0,
        Xoshiro256.between(random, 0, 1) * (16L << 10),
        snapshots[(int) Xoshiro256.between(random, 0, 2)],
        Xoshiro256.between(random, 1, 4) * 32,
        fewSessions ? limits.withMaxSessions(6).withMaxStoredAnswerBytes(1_000) : limits,
        learns,
        cold,
        pressure,
        Long.MAX_VALUE);
  }

  /** The plan of {@link RecoveryEpisodes}: the default settings, with sizes divided by 256. */
  static SeedPlan scaledDown(RandomGenerator random, Pressure pressure) {
    int[] nodes = {1, 1, 1, 2, 3, 3, 3, 3, 4, 5};
    int segment = SCALED_FILE_BYTES;
    return new SeedPlan(
        nodes[(int) Xoshiro256.between(random, 0, nodes.length - 1L)],
        0,
        Timeline.SECOND,
        0,
        0,
        Xoshiro256.between(random, 200, 3_000) * Timeline.MICRO,
        new NodeTuning(
            segment,
            4 << 10,
            1_024,
            false,
            2L * segment,
            8L * segment,
            1_024,
            KvLimits.DEFAULTS.withMaxStoredAnswerBytes(6L * segment),
            false,
            false,
            pressure,
            128L * segment));
  }

  /** A slow cluster gets the time to recover from one fault before the next. */
  SeedPlan slowedBy(Slowness slowness) {
    if (!slowness.isSlow()) {
      return this;
    }
    long force = Math.max(forceNanos, slowness.forceNanos());
    long gap = Math.max(faultGapNanos, 3 * Timeline.SECOND);
    return new SeedPlan(nodes, clients, gap, severity, lossRate, force, tuning);
  }

  /**
   * Draws a client.
   *
   * @param transactionRate how many of 100 requests need level 2 of the state
   */
  ClientBehavior behavior(RandomGenerator random, int transactionRate, int largeRate) {
    ClientBehavior.Style[] styles = {
      ClientBehavior.Style.WINDOWED,
      ClientBehavior.Style.WINDOWED,
      ClientBehavior.Style.SIMPLE,
      ClientBehavior.Style.NAMELESS
    };
    ClientBehavior.Style style = styles[(int) Xoshiro256.between(random, 0, 3)];
    return new ClientBehavior(
        style,
        style == ClientBehavior.Style.WINDOWED ? 4 : 1,
        Xoshiro256.between(random, 120, 320) * Timeline.MILLI,
        Xoshiro256.between(random, 500, 4_000) * Timeline.MILLI,
        (int) Xoshiro256.between(random, 2, 8),
        5 * Timeline.SECOND,
        Xoshiro256.between(random, 0, 9) == 0 ? 3_000 : (int) Xoshiro256.between(random, 0, 200),
        50,
        30,
        transactionRate,
        tuning.pressure().commandBytes() < 2 * ValueHandle.MIN_BYTES ? 0 : largeRate);
  }
}

package raftkv.simulation.busy;

import org.jspecify.annotations.Nullable;
import raftkv.simulation.time.Timeline;

/**
 * Checks that a silent leader is replaced in time, even if it has often been silent for a moment
 * before: its followers must not learn to wait longer. Each standard seed for a planted bug
 * includes this check.
 */
public final class SilentLeaderCheck {
  private static final int SILENCES = 20;

  /**
   * How long the leader is silent at a time. With a heartbeat interval on top, this is less than
   * the shortest election timeout.
   */
  private static final long SILENCE_NANOS = 70 * Timeline.MILLI;

  private static final long PAUSE_NANOS = 400 * Timeline.MILLI;

  /** Enough for the longest election timeout, two rounds of pre-votes and a round of votes. */
  private static final long LIMIT_NANOS = 450 * Timeline.MILLI;

  private SilentLeaderCheck() {}

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    BusyCluster cluster = new BusyCluster(seed, true);
    int leader = cluster.leader();
    for (int i = 0; i < SILENCES; i++) {
      cluster.silence(leader);
      cluster.runFor(SILENCE_NANOS);
      cluster.endSilence();
      cluster.runFor(PAUSE_NANOS);
    }
    if (cluster.leader() != leader) {
      return "patience: a leader was replaced after a short silence";
    }
    cluster.silence(leader);
    long took = cluster.runUntil(() -> cluster.leader() != leader);
    return took <= LIMIT_NANOS
        ? null
        : "patience: a silent leader was replaced after " + took / Timeline.MILLI + " ms";
  }
}

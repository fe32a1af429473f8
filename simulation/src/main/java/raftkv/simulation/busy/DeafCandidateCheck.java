package raftkv.simulation.busy;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.time.Timeline;

/**
 * Node 1 wins every tie, and keeps asking for pre-votes because it hears no response. The others
 * must still elect a leader (thesis §9.6).
 */
public final class DeafCandidateCheck {
  /** A round trip takes longer than a heartbeat interval. */
  private static final long DISTANCE_NANOS = 35 * Timeline.MILLI;

  private DeafCandidateCheck() {}

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    cluster.network().faults().distance(DISTANCE_NANOS);
    for (int node = 1; node <= 3; node++) {
      cluster.kill(node);
      cluster.node(node).start();
    }
    cluster.runFor(4 * DISTANCE_NANOS);
    cluster.network().cut(2, 1);
    cluster.network().cut(3, 1);
    AtomicBoolean applied = new AtomicBoolean();
    cluster.put(2, 1, index -> applied.set(true));
    cluster.runUntil(applied::get);
    return applied.get() ? null : "liveness: a deaf candidate prevents an election";
  }
}

package raftkv.simulation.busy;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.time.Timeline;

/** Clusters in which one node only sends, or only receives. */
public final class OneWayLinkCheck {
  /** A round trip takes longer than a heartbeat interval. */
  private static final long DISTANCE_NANOS = 35 * Timeline.MILLI;

  private static final long SETTLE_NANOS = 200 * Timeline.MILLI;

  private OneWayLinkCheck() {}

  /**
   * Node 1 wins every tie, and keeps asking for pre-votes because it hears no response. The others
   * must still elect a leader (thesis §9.6).
   */
  public static @Nullable String deafCandidate(long seed) {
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

  /**
   * A follower applies entries while its acks are lost, so the leader offers it a snapshot that is
   * older than its state. It must not install that (safety rule 6.6).
   */
  public static @Nullable String muteFollower(long seed) {
    BusyCluster cluster = BusyCluster.atNewestLevel(seed);
    int leader = cluster.leader();
    int follower = 1 + leader % 3;
    cluster.network().cut(follower, leader);
    for (int snapshots = 0; snapshots < 2; snapshots++) {
      cluster.putMany(leader, 40, 2_000);
      cluster.runFor(SETTLE_NANOS);
      cluster.askForSnapshot(leader);
      cluster.runFor(SETTLE_NANOS);
    }
    cluster.putMany(leader, 1, 1);
    cluster.runFor(SETTLE_NANOS);
    cluster.network().breakLink(leader, follower);
    cluster.endSilence();
    cluster.runFor(3 * Timeline.SECOND);
    return null;
  }
}

package raftkv.simulation.busy;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Outcome;
import raftkv.node.contract.ReadRequest;
import raftkv.node.contract.Requests;
import raftkv.simulation.time.Timeline;

/**
 * One follower cannot store the next entry soon, and the leader has had time to see that. Then the
 * other follower fails during a write. A quorum still responds, so reads must go on (safety rule
 * 1.8). Each static method returns its failure or null.
 */
public final class ReadLivenessCheck {
  private static final int VALUE_BYTES = 50_000;

  /** Three times the window of appends in flight. */
  private static final int BACKLOG_VALUES = 480;

  private static final long NARROW_BYTES_PER_SECOND = 2_000_000;
  private static final long NOTICE_NANOS = 1_500 * Timeline.MILLI;
  private static final long READ_NANOS = 8 * Timeline.SECOND;

  private final BusyCluster cluster;
  private final int leader;
  private final int failing;
  private final int slow;

  private ReadLivenessCheck(long seed) {
    cluster = BusyCluster.atNewestLevel(seed);
    leader = cluster.leader();
    failing = 1 + leader % 3;
    slow = 1 + failing % 3;
  }

  /** That follower is far behind on a narrow link. */
  public static @Nullable String voterIsFarBehind(long seed) {
    ReadLivenessCheck check = new ReadLivenessCheck(seed);
    BusyCluster cluster = check.cluster;
    cluster.kill(check.slow);
    for (int i = 0; i < BACKLOG_VALUES; i++) {
      cluster.putMany(check.leader, 1, VALUE_BYTES);
      cluster.runFor(10 * Timeline.MILLI);
    }
    cluster.network().faults().bandwidth(NARROW_BYTES_PER_SECOND);
    cluster.node(check.slow).start();
    return check.readAfterTheOtherFails("is far behind");
  }

  /** That follower's disk hangs. */
  public static @Nullable String diskHangs(long seed) {
    ReadLivenessCheck check = new ReadLivenessCheck(seed);
    long nanos = BusyCluster.LIMIT_NANOS;
    check.cluster.node(check.slow).disk().faults().slowDown(2 * nanos, nanos);
    check.cluster.putMany(check.leader, 1, 1);
    return check.readAfterTheOtherFails("has a hung disk");
  }

  private @Nullable String readAfterTheOtherFails(String fault) {
    cluster.runFor(NOTICE_NANOS);
    cluster.network().cut(failing, leader);
    cluster.putMany(leader, 1, 1);
    cluster.runFor(50 * Timeline.MILLI);
    cluster.silence(failing);
    List<Outcome<Long>> outcomes = new ArrayList<>();
    Requests requests = cluster.awaitRequests(leader);
    requests.read(
        new ReadRequest(new ReadRequest.Linearizable(), requests.nowNanos() + READ_NANOS),
        outcomes::add);
    cluster.runUntil(() -> !outcomes.isEmpty());
    return outcomes.stream().anyMatch(Outcome::isDone)
        ? null
        : "liveness: reads stop although a quorum responds, while a voter " + fault;
  }
}

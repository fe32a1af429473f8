package raftkv.simulation.upgrade;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import raftkv.simulation.busy.BusyCluster;
import raftkv.simulation.findings.Violation;
import raftkv.simulation.net.Program;
import raftkv.simulation.time.Timeline;

/**
 * Replaces the nodes of a cluster one at a time, with second thoughts and restarts in between, and
 * checks when the state gets its new level. Then an old program comes back on an empty volume.
 * Levels 1 and 2 stand for the served level and a future one. Each standard seed for a planted bug
 * includes this check.
 */
public final class UpgradeCheck {
  private static final String CHECKER = "upgrade: ";
  private static final int NODES = 3;
  private static final int OLD = 1;
  private static final int NEW = 2;
  private static final long LIMIT_NANOS = 15 * Timeline.SECOND;

  private final BusyCluster cluster;

  /** By node: the newest level that its program knows, also while the node is down. */
  private final int[] programs = new int[NODES + 1];

  private UpgradeCheck(long seed) {
    cluster = new BusyCluster(seed, true);
    Arrays.fill(programs, OLD);
  }

  /** Returns the failure, or null. */
  public static @Nullable String run(long seed) {
    try {
      UpgradeCheck check = new UpgradeCheck(seed);
      String failure = check.upgrade();
      return failure == null ? check.comeBack() : failure;
    } catch (Violation violation) {
      return violation.checker() + ": " + violation.getMessage();
    }
  }

  private @Nullable String upgrade() {
    int first = draw();
    int step = (int) cluster.between(1, 2);
    for (int i = 0; i < NODES; i++) {
      int node = 1 + (first + i * step) % NODES;
      replace(node, NEW);
      if (cluster.between(0, 2) == 0 && !allAre(NEW)) {
        replace(node, OLD);
        replace(node, NEW);
      }
      if (cluster.between(0, 1) == 0) {
        int other = draw();
        replace(other, programs[other]);
      }
      if (isRaisedSomewhere() && !allAre(NEW)) {
        return CHECKER + "the state has a level that a member's program does not know";
      }
    }
    return awaitRaised();
  }

  /** Every node may be down for longer than an election timeout: nobody knows what comes back. */
  private void replace(int node, int newestLevel) {
    cluster.kill(node);
    cluster.runFor(cluster.between(1_000, 2_000) * Timeline.MILLI);
    start(node, newestLevel);
    cluster.runFor(cluster.between(500, 1_500) * Timeline.MILLI);
  }

  private void start(int node, int newestLevel) {
    programs[node] = newestLevel;
    cluster.start(node, Program.of(OLD, newestLevel));
  }

  /**
   * The old program starts on an empty volume, while the other nodes read the raise in their logs
   * again. It must stay up, and get nothing of them.
   */
  private @Nullable String comeBack() {
    int returning = draw();
    for (int node = 1; node <= NODES; node++) {
      cluster.kill(node);
    }
    cluster.wipe(returning);
    for (int node = 1; node <= NODES; node++) {
      start(node, node == returning ? OLD : NEW);
    }
    cluster.runFor(3 * Timeline.SECOND);
    if (cluster.status(returning).raft().lastIndex() > 0) {
      return CHECKER + "an old program got data of the new level";
    }
    replace(returning, NEW);
    return awaitRaised();
  }

  private @Nullable String awaitRaised() {
    long took = cluster.runUntil(() -> isRaised(1) && isRaised(2) && isRaised(3));
    return took < LIMIT_NANOS ? null : CHECKER + "the level does not rise";
  }

  private boolean isRaised(int node) {
    return cluster.level(node) == NEW;
  }

  private boolean isRaisedSomewhere() {
    return isRaised(1) || isRaised(2) || isRaised(3);
  }

  private boolean allAre(int program) {
    for (int node = 1; node <= NODES; node++) {
      if (programs[node] != program) {
        return false;
      }
    }
    return true;
  }

  private int draw() {
    return (int) cluster.between(1, NODES);
  }
}

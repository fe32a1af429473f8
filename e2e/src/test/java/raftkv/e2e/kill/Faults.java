package raftkv.e2e.kill;

import java.util.ArrayList;
import java.util.List;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Injects faults into the nodes: kills leaders, and causes another fault after each kill. Each
 * fault begins in a healthy cluster and ends when clients make progress again.
 */
final class Faults {
  private static final int WRITES_BETWEEN = 100;

  private final Cluster cluster;
  private final Load load;
  private final List<Long> killNanos = new ArrayList<>();
  private int others;

  Faults(Cluster cluster, Load load) {
    this.cluster = cluster;
    this.load = load;
  }

  /** Kills the given number of leaders, with other faults in between. */
  void killLeaders(int kills) {
    int attempts = 0;
    while (killNanos.size() < kills) {
      if (++attempts > 2 * kills + 5) {
        throw new AssertionError(
            "only " + killNanos.size() + " of " + attempts + " kills hit a leader");
      }
      killLeader(attempts % 2 == 0 ? Restart.AT_ONCE : Restart.AFTER_THE_ELECTION);
      otherFault(attempts);
    }
  }

  /** The times at which leaders were killed. */
  List<Long> killNanos() {
    return List.copyOf(killNanos);
  }

  /** The number of faults other than kills of a leader. */
  int others() {
    return others;
  }

  private enum Restart {
    AT_ONCE,
    AFTER_THE_ELECTION
  }

  private void killLeader(Restart restart) {
    cluster.awaitHealthy();
    load.awaitProgress(WRITES_BETWEEN);
    NodeProcess victim = cluster.awaitLeader();
    long now = System.nanoTime();
    victim.kill();
    // The node may have lost the lead just before the kill, so its own log decides.
    if (victim.saysLastThatItLeads()) {
      killNanos.add(now);
    }
    if (restart == Restart.AFTER_THE_ELECTION) {
      cluster.awaitLeaderOtherThan(victim);
      load.awaitProgress(WRITES_BETWEEN);
    }
    victim.start();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private void otherFault(int number) {
    NodeProcess leader = cluster.awaitHealthy();
    others++;
    switch (number % 5) {
      case 1 -> pause(leader);
      case 2 -> pause(cluster.without(leader).get(0));
      case 3 -> restartAll();
      case 4 -> terminate(leader);
      default -> others--;
    }
  }

  /**
   * Pauses a node. If it leads, the others must elect a new leader, and the old one must step down
   * when it resumes. If it is a follower, the cluster goes on without it.
   */
  private void pause(NodeProcess node) {
    boolean led = cluster.leader() == node;
    node.pause();
    try {
      if (led) {
        cluster.awaitLeaderOtherThan(node);
      }
      load.awaitProgress(WRITES_BETWEEN);
    } finally {
      node.resume();
    }
    load.awaitProgress(WRITES_BETWEEN);
  }

  private void restartAll() {
    cluster.nodes().forEach(NodeProcess::kill);
    cluster.startAll();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private void terminate(NodeProcess node) {
    node.terminate();
    int code = node.exitCode();
    if (code != 0) {
      throw new AssertionError(node + " ended with " + code + " after SIGTERM");
    }
    load.awaitProgress(WRITES_BETWEEN);
    node.start();
  }
}

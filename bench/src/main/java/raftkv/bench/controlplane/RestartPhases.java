package raftkv.bench.controlplane;

import java.io.IOException;
import java.util.List;

/** The phases that stop and start nodes of either system. The page cache stays warm. */
record RestartPhases(Cluster cluster, Figures figures) {
  private static final int RATE = 1_000;
  private static final int WRITES_AROUND_SIGNAL = 500;

  void sigterm() throws IOException {
    try (Writers writers =
        Writers.updating(cluster.client, cluster.pods, Writers.perSecond(RATE))) {
      cluster.awaitWrites(writers, WRITES_AROUND_SIGNAL);
      int leader = cluster.leader();
      figures.put("gap before ms", writers.takeLongestGapMillis());
      cluster.nodes.terminate(leader);
      cluster.awaitWrites(writers, WRITES_AROUND_SIGNAL);
      figures.put("pause ms", writers.takeLongestGapMillis());
      writers.finish(figures);
    }
    cluster.startAll();
  }

  void restartFollower() throws IOException {
    int follower = cluster.follower();
    cluster.nodes.terminate(follower);
    timeFirstRead(List.of(follower));
  }

  void restartAll() throws IOException {
    cluster.nodes.kill(cluster.nodes.ids());
    timeFirstRead(cluster.nodes.ids());
  }

  /** Starts the stopped nodes, and times the first linearizable read through any of these. */
  void timeFirstRead(List<Integer> ids) throws IOException {
    long start = System.nanoTime();
    cluster.nodes.startStopped();
    cluster.await("the first read", () -> ids.stream().anyMatch(cluster.client::serves));
    figures.put("first read s", Figures.secondsSince(start));
    cluster.startAll();
  }
}

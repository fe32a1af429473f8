package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Operator;
import raftkv.e2e.cluster.Program;

/**
 * Goal: a membership change survives the death of the leader or of the node that it concerns. The
 * cluster serves while the victim is down, and the change completes without any repair. Method: a
 * fourth node joins and is removed again, and the victim is killed as soon as a log shows a step.
 * All cases share one cluster and one load, whose history is checked at the end.
 */
@Tag("long")
class InterruptedChangesIT {
  private static final int STORED_KEYS = 1_000;
  private static final int WRITES_BETWEEN = 50;

  /** The steps of a join, with the log line that shows each. */
  enum Step {
    REQUESTED,
    ADDED,
    SNAPSHOT_IN_FLIGHT,
    PROMOTED
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  static Path directory;

  private static Cluster cluster;
  private static Operator operator;
  private static StoredData stored;
  private static Load load;
  private static int nextId = 4;

  @BeforeAll
  static void startCluster() {
    List<String> options = new ArrayList<>(Cluster.PATIENT_ELECTIONS);
    options.addAll(List.of("--snapshot-log-bytes", "2000000", "--retained-log-bytes", "100000"));
    cluster = Cluster.started(directory, options);
    cluster.awaitNewestLevel();
    operator = new Operator(cluster);
    stored = StoredData.write(cluster, STORED_KEYS);
    load = Load.start(cluster);
  }

  @AfterAll
  static void checkHistory() throws IOException {
    try {
      Verdict verdict = Verdict.of(cluster, load);
      verdict.report("interrupted membership changes\n", "interrupted-changes.txt");
      verdict.mustHold();
      stored.assertIntactIn(cluster);
    } finally {
      load.close();
      cluster.close();
    }
  }

  @ParameterizedTest
  @EnumSource
  void joinerIsKilled(Step step) {
    NodeProcess joiner = joinUntil(step, cluster.awaitVoters());
    killAndRestart(joiner);
    removeWhileKilling(joiner, joiner);
  }

  @ParameterizedTest
  @EnumSource
  void leaderIsKilled(Step step) {
    NodeProcess leader = cluster.awaitVoters();
    NodeProcess joiner = joinUntil(step, leader);
    killAndRestart(leader);
    removeWhileKilling(joiner, cluster.awaitLeader());
  }

  private static NodeProcess joinUntil(Step step, NodeProcess leader) {
    NodeProcess joiner = cluster.newNode(nextId++);
    cluster.join(joiner);
    switch (step) {
      case REQUESTED -> joiner.awaitLine("joining");
      case ADDED -> leader.awaitLine("adding " + joiner);
      case SNAPSHOT_IN_FLIGHT -> joiner.awaitLine("a snapshot arrives from");
      case PROMOTED -> leader.awaitLine("admitting " + joiner);
    }
    return joiner;
  }

  private static void killAndRestart(NodeProcess victim) {
    victim.kill();
    load.awaitProgress(WRITES_BETWEEN);
    victim.start();
    cluster.awaitVoters();
  }

  private static void removeWhileKilling(NodeProcess leaving, NodeProcess victim) {
    operator.remove(leaving);
    leaving.kill();
  }
}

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
import org.junit.jupiter.api.Test;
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
  private static final int WRITES_BETWEEN = 20;
  private static final String FOUNDERS_ALONE = ": voters 1, 2, 3 node=";

  /** The steps of a join. */
  enum Step {
    STARTING,
    ADDED,
    RECEIVING_SNAPSHOT,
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
    load = Load.startLight(cluster);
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
    cluster.awaitVoters();
    remove(joiner);
  }

  @ParameterizedTest
  @EnumSource
  void leaderIsKilled(Step step) {
    NodeProcess leader = cluster.awaitVoters();
    NodeProcess joiner = joinUntil(step, leader);
    killAndRestart(leader);
    cluster.awaitVoters();
    remove(joiner);
  }

  /** The leader dies while it hands over to the node that is to remove it (safety rule 13.9). */
  @Test
  void leaderIsKilledDuringItsOwnRemoval() {
    NodeProcess joiner = join();
    cluster.awaitVoters();
    operator.run("transfer", Integer.toString(joiner.id()));

    CompletableFuture<Program> removal = startRemoval(joiner);
    joiner.awaitLine("handing leadership over");
    joiner.kill();

    awaitRemoval(joiner, removal);
  }

  @Test
  void leaderIsKilledWhileItRemovesAnotherNode() {
    NodeProcess joiner = join();
    NodeProcess leader = cluster.awaitVoters();
    long proposed = countOf(leader, FOUNDERS_ALONE);

    CompletableFuture<Program> removal = startRemoval(joiner);
    cluster.awaitValue("the removal", () -> countOf(leader, FOUNDERS_ALONE) > proposed ? true : null);
    killAndRestart(leader);

    awaitRemoval(joiner, removal);
    joiner.kill();
  }

  private static NodeProcess join() {
    NodeProcess joiner = cluster.newNode(nextId++);
    cluster.join(joiner);
    return joiner;
  }

  private static NodeProcess joinUntil(Step step, NodeProcess leader) {
    NodeProcess joiner = join();
    switch (step) {
      case STARTING -> joiner.awaitLine("log opened");
      case ADDED -> leader.awaitLine("; learners " + joiner.id() + " ");
      case RECEIVING_SNAPSHOT -> joiner.awaitLine("a snapshot arrives from");
      case PROMOTED -> leader.awaitLine("admitting member " + joiner.id() + " ");
    }
    return joiner;
  }

  private static void killAndRestart(NodeProcess victim) {
    victim.kill();
    load.awaitProgress(WRITES_BETWEEN);
    victim.start();
  }

  private static void remove(NodeProcess node) {
    operator.remove(node);
    node.kill();
  }

  private static CompletableFuture<Program> startRemoval(NodeProcess node) {
    return operator.start("member", "remove", Integer.toString(node.id()));
  }

  /** The command retries by itself, so the operator does not even see an error. */
  private static void awaitRemoval(NodeProcess node, CompletableFuture<Program> removal) {
    Program command = removal.join();
    assertThat(command.exitCode()).as(command.err()).isZero();
    cluster.exclude(node);
    cluster.awaitVoters();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private static long countOf(NodeProcess node, String text) {
    return node.console().stream().filter(line -> line.contains(text)).count();
  }
}

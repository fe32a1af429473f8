package raftkv.e2e.kill;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.MemberCalls;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Goal: a membership change survives the death of the leader or of the node that it concerns. The
 * cluster serves while the victim is down, and the change completes without any repair. Method: a
 * fourth node joins and is removed again, and the victim is killed as soon as a log shows a step.
 * All cases share one cluster and one load, whose history is checked at the end.
 */
@Tag("long")
@Tag("release")
class InterruptedChangesIT {
  private static final int FIRST_JOINER = 4;
  private static final int STORED_KEYS = 1_000;
  private static final int WRITES_BETWEEN = 20;
  private static final String FOUNDERS_ALONE = ": voters 1, 2, 3 node=";

  /** The steps of a join. */
  private enum Step {
    STARTING,
    ADDED,
    RECEIVING_SNAPSHOT,
    PROMOTED
  }

  private enum Victim {
    JOINER,
    LEADER
  }

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Cluster cluster;
  private KvClient admin;
  private Load load;
  private int nextId = FIRST_JOINER;

  @BeforeEach
  void startCluster() {
    List<String> options = new ArrayList<>(Cluster.PATIENT_ELECTIONS);
    options.addAll(List.of("--snapshot-log-bytes", "2000000", "--retained-log-bytes", "100000"));
    cluster = Cluster.started(directory, options);
    admin = cluster.connect(Duration.ofSeconds(60));
  }

  @AfterEach
  void stopCluster() {
    admin.close();
    cluster.close();
  }

  @Test
  void changesCompleteAlthoughNodesAreKilledAtEachStep() throws IOException {
    cluster.awaitHealthy();
    StoredData stored = StoredData.write(cluster, STORED_KEYS);
    try (Load started = Load.startLight(cluster)) {
      load = started;
      remove(joinWhileKilling(Victim.JOINER, Step.STARTING));
      remove(joinWhileKilling(Victim.JOINER, Step.RECEIVING_SNAPSHOT));
      if (Boolean.getBoolean("exhaustive")) {
        remove(joinWhileKilling(Victim.LEADER, Step.STARTING));
        remove(joinWhileKilling(Victim.LEADER, Step.RECEIVING_SNAPSHOT));
        remove(joinWhileKilling(Victim.JOINER, Step.ADDED));
        remove(joinWhileKilling(Victim.JOINER, Step.PROMOTED));
      }
      removeWhileKillingTheLeader(joinWhileKilling(Victim.LEADER, Step.ADDED));
      removeAsLeaderAndKill(joinWhileKilling(Victim.LEADER, Step.PROMOTED));

      Verdict verdict = Verdict.of(cluster, load);
      int joins = nextId - FIRST_JOINER;
      verdict.report(joins + " joins and 2 removals interrupted\n", "interrupted-changes.txt");
      verdict.mustHold();
    }
    stored.assertIntactIn(cluster);
  }

  /** Returns the new voter. */
  private NodeProcess joinWhileKilling(Victim victim, Step step) {
    NodeProcess joiner = cluster.newNode(nextId++);
    System.out.println(joiner + " joins; " + victim + " is killed at " + step);
    NodeProcess leader = cluster.awaitVoters();
    cluster.join(joiner);
    switch (step) {
      case STARTING -> joiner.awaitLine("log opened");
      case ADDED -> leader.awaitLine("; learners " + joiner.id() + " ");
      case RECEIVING_SNAPSHOT -> joiner.awaitLine("a snapshot arrives from");
      case PROMOTED -> leader.awaitLine(": voters 1, 2, 3, " + joiner.id() + " ");
    }
    killAndRestart(victim == Victim.JOINER ? joiner : leader);
    cluster.awaitVoters();
    return joiner;
  }

  private void killAndRestart(NodeProcess victim) {
    victim.kill();
    load.awaitProgress(WRITES_BETWEEN);
    victim.start();
  }

  private void remove(NodeProcess node) {
    awaitRemoval(node, startRemoval(node));
    node.kill();
  }

  private void removeWhileKillingTheLeader(NodeProcess node) {
    NodeProcess leader = makeLeader(cluster.node(1));
    long before = countOf(leader, FOUNDERS_ALONE);
    CompletableFuture<?> removal = startRemoval(node);
    cluster.awaitValue("the removal", () -> countOf(leader, FOUNDERS_ALONE) > before ? true : null);
    killAndRestart(leader);
    awaitRemoval(node, removal);
    node.kill();
  }

  /** The leader dies while it hands over to the node that is to remove it (safety rule 13.9). */
  private void removeAsLeaderAndKill(NodeProcess node) {
    makeLeader(node);
    CompletableFuture<?> removal = startRemoval(node);
    node.awaitLine("transferring leadership to");
    node.kill();
    awaitRemoval(node, removal);
  }

  private NodeProcess makeLeader(NodeProcess node) {
    if (cluster.awaitLeader() != node) {
      cluster.makeLeader(node);
    }
    return node;
  }

  private CompletableFuture<?> startRemoval(NodeProcess node) {
    MemberCalls members = admin.cluster().membership();
    return members.remove(node.id(), members.list().join().getConfigurationIndex());
  }

  /** The client retries by itself, so the caller sees no error. */
  private void awaitRemoval(NodeProcess node, CompletableFuture<?> removal) {
    removal.join();
    cluster.exclude(node);
    cluster.awaitVoters();
    load.awaitProgress(WRITES_BETWEEN);
  }

  private static long countOf(NodeProcess node, String text) {
    return node.console().stream().filter(line -> line.contains(text)).count();
  }
}

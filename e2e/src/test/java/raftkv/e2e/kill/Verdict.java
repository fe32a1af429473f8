package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * The result of a run.
 *
 * @param hashes the distinct state hashes of all nodes; equal replicas have one
 */
record Verdict(Audit.Findings findings, Tally tally, List<String> hashes) {

  /**
   * Stops the clients, restarts all nodes and checks every answer. The nodes are killed because
   * acknowledged writes must be on disk.
   */
  static Verdict of(Cluster cluster, Load load) {
    load.stop();
    cluster.nodes().forEach(NodeProcess::kill);
    cluster.startAll();
    cluster.awaitHealthy();
    try (KvClient auditor = cluster.connect(PATIENCE)) {
      return new Verdict(Audit.of(auditor, load), load.tally(), hashes(cluster));
    }
  }

  private static List<String> hashes(Cluster cluster) {
    NodeProcess leader = cluster.awaitLeader();
    long index = cluster.awaitValue("a status", () -> cluster.status(leader)).getAppliedIndex();
    return cluster.nodes().stream().map(node -> cluster.hashAt(node, index)).distinct().toList();
  }

  /** Prints the report of the run with this result, and writes both to a file in {@code target}. */
  void report(String run, String file) throws IOException {
    String text =
        run
            + String.format(
                Locale.ROOT,
                """
                  history       %s
                  writes        %,d answered, %,d changes counted in the keys
                  unknown fates %,d resolved by asking, %,d not remembered
                  lost/doubled  %d keys
                """,
                findings.report(),
                tally.acks(),
                findings.changes(),
                findings.resolved() + tally.resolved(),
                findings.unresolved(),
                findings.miscounted().size());
    System.out.print(text);
    Files.writeString(Files.createDirectories(Path.of("target")).resolve(file), text);
  }

  /**
   * Fails unless the histories are linearizable, every key has the right count and all states are
   * equal.
   */
  void mustHold() {
    assertThat(findings.report().failures()).isEmpty();
    assertThat(findings.miscounted()).isEmpty();
    assertThat(hashes).hasSize(1);
  }
}

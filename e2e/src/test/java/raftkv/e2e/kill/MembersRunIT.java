package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.LockOptions;
import raftkv.e2e.clients.EtcdLoad;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Operator;

/**
 * Goal: clients lose no write, event or lock while all members are exchanged. Method: one node
 * grows to three and to five, a dead node is replaced, and the leader and another node are removed.
 * The clients of {@code kv-client} know only the first node and discover the others.
 */
@Tag("long")
@Tag("release")
class MembersRunIT {
  private static final int WRITES_BETWEEN = 100;

  /** The default TTL may not outlast a stall while other tests share the machine. */
  private static final Duration LOCK_TTL =
      Boolean.getBoolean("exhaustive") ? LockOptions.DEFAULT.ttl() : Duration.ofSeconds(25);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final long start = System.nanoTime();
  private Cluster cluster;
  private Operator operator;
  private List<NodeProcess> joiners;
  private NodeProcess replacement;
  private Load load;
  private FeatureLoad features;
  private EtcdLoad etcd;

  @BeforeEach
  void createNodes() {
    cluster = Cluster.of(1, directory, Cluster.PATIENT_ELECTIONS);
    cluster.useDiscovery();
    joiners = Stream.of(2, 3, 4, 5).map(cluster::newNode).toList();
    replacement = cluster.newNode(3);
  }

  @AfterEach
  void stopNodes() {
    cluster.close();
  }

  @Test
  @EnabledIfSystemProperty(named = "exhaustive", matches = "true")
  void membersChangeUnderLoad() throws Exception {
    operator = new Operator(cluster);
    run("members-run.txt");
  }

  @Test
  void membersChangeUnderLoadWithTls() throws Exception {
    Certificates certificates = Certificates.in(directory);
    certificates.addNode(4);
    certificates.addNode(5);
    allNodes().forEach(certificates::install);
    cluster.useTls(certificates.client("client-web"));
    operator = new Operator(cluster, certificates.of("operator-alice"));
    run("members-run-tls.txt");
  }

  private Stream<NodeProcess> allNodes() {
    return Stream.concat(Stream.of(cluster.node(1), replacement), joiners.stream());
  }

  private void run(String reportFile) throws Exception {
    cluster.startAll();
    cluster.awaitHealthy();
    cluster.node(1).restartToGrow(joiners.subList(0, 2));
    cluster.awaitHealthy();
    List<String> endpoints = allNodes().map(NodeProcess::endpoint).toList();
    try (EtcdLoad etcdClients = new EtcdLoad(cluster, endpoints, LOCK_TTL);
        HeldLock lock = new HeldLock(cluster, LOCK_TTL);
        FeatureLoad watcher = new FeatureLoad(cluster);
        Load ownClients = Load.startLight(cluster)) {
      load = ownClients;
      features = watcher;
      etcd = etcdClients;
      changeMembers();
      String ofJetcd = etcd.stopAndCheck();
      String ofKvClient = features.stopAndCheck();
      lock.releaseAndCheck();
      Verdict verdict = Verdict.of(cluster, load);

      verdict.report(summary(ofKvClient, ofJetcd), reportFile);
      verdict.mustHold();
    }
    cluster.awaitVoters();
    assertThat(cluster.nodes()).containsExactly(replacement, joiners.get(2), joiners.get(3));
  }

  private void changeMembers() throws Exception {
    step("node 1 serves alone");
    joiners.subList(0, 2).forEach(cluster::join);
    cluster.awaitVoters();
    step("nodes 2 and 3 have joined");
    joiners.subList(2, 4).forEach(cluster::join);
    cluster.awaitVoters();
    step("nodes 4 and 5 have joined");

    NodeProcess dead = cluster.node(3);
    dead.kill();
    cluster.exclude(dead);
    step("node 3 was killed");
    cluster.join(replacement, "--replace");
    cluster.awaitVoters();
    step("a node with another address and an empty disk has replaced node 3");

    // Node 1 has led from the start, unless a stall of the machine has caused an election.
    if (cluster.awaitLeader().id() != 1) {
      operator.run("transfer", "1");
    }
    remove(cluster.node(1), "the leader, node 1, was removed");
    remove(cluster.node(2), "node 2 was removed");
    step("nodes 1 and 2 were stopped");
  }

  /** The clients must leave the removed node while it still runs. */
  private void remove(NodeProcess node, String text) throws Exception {
    assertThat(operator.remove(node)).contains(node + " was removed");
    step(text);
    node.terminate();
    assertThat(node.exitCode()).isZero();
  }

  /** Waits until all kinds of clients make progress with the current members. */
  private void step(String text) throws Exception {
    load.follow(cluster);
    load.awaitProgress(WRITES_BETWEEN);
    features.awaitProgress();
    etcd.awaitProgress();
    System.out.printf(Locale.ROOT, "%5.1f s  %s%n", seconds(), text);
  }

  private double seconds() {
    return (System.nanoTime() - start) / 1e9;
  }

  private String summary(String ofKvClient, String ofJetcd) {
    return String.format(
        Locale.ROOT,
        """
        members run %s TLS: from node 1 alone to %s, %.0f s
          kv-client     %s; lock kept
          jetcd         %s
        """,
        cluster.tls() == null ? "without" : "with",
        cluster.nodes(),
        seconds(),
        ofKvClient,
        ofJetcd);
  }
}

package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Goal: {@code etcdctl member} can make every change of {@code MembersRunIT} (safety rule 13.23).
 * Method: a key is written after each change, and the last three nodes must hold all of them.
 * {@link EtcdctlClusterIT} compares the refusals with those of etcd.
 */
@Tag("long")
@Tag("release")
class EtcdctlMembersIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Cluster cluster;
  private int written;

  @BeforeEach
  void createFirstNode() {
    cluster = Cluster.of(1, directory, Cluster.STABLE_LEADER);
  }

  @AfterEach
  void stopNodes() {
    cluster.close();
  }

  @Test
  void growsReplacesAndShrinksUntilNoFounderIsLeft() {
    cluster.startAll();
    cluster.awaitHealthy();
    write();
    List<NodeProcess> others = Stream.of(2, 3).map(cluster::newNode).toList();
    Etcdctl etcdctl = new Etcdctl(cluster.endpoints(), directory);
    assertThat(etcdctl.call("", "member", "add", "node2", peerUrls(others.get(0))).err())
        .contains("restart it with --join-required ", ":" + others.get(0).port());
    cluster.node(1).restartToGrow(others);
    cluster.awaitHealthy();
    add(others);
    add(List.of(cluster.newNode(4)));
    addAsLearnerAndPromote(5);
    replace(cluster.node(3));
    assertThat(cluster.awaitLeader().id()).isEqualTo(1);
    remove(cluster.node(1));
    remove(cluster.node(2));

    assertThat(run("member", "list").lines())
        .containsExactlyElementsOf(cluster.nodes().stream().map(n -> listed(n, false)).toList());
    for (NodeProcess node : cluster.nodes()) {
      new Etcdctl(List.of(node.endpoint()), directory).awaitKeys("step/", written);
    }
  }

  /** As with etcd, members are added before their nodes start. */
  private void add(List<NodeProcess> nodes) {
    nodes.forEach(this::announce);
    write();
    nodes.forEach(cluster::join);
    cluster.awaitVoters();
    write();
  }

  private void announce(NodeProcess node, String... options) {
    Stream<String> words = Stream.of("member", "add", "node" + node.id(), peerUrls(node));
    assertThat(run(Stream.concat(words, Stream.of(options)).toArray(String[]::new)))
        .containsPattern("Member +" + node.id() + " added to cluster");
    assertThat(run("member", "list")).contains(node.id() + ", unstarted, , " + url(node) + ", , ");
  }

  private void addAsLearnerAndPromote(int id) {
    NodeProcess node = cluster.newNode(id);
    announce(node, "--learner");
    cluster.join(node);
    cluster.awaitHealthy();
    new Etcdctl(List.of(node.endpoint()), directory).awaitKeys("step/", written);
    assertThat(run("member", "list")).contains(listed(node, true));

    assertThat(run("member", "promote", Integer.toString(id))).contains("promoted in cluster");
    cluster.awaitVoters();
    write();
  }

  private void replace(NodeProcess dead) {
    dead.kill();
    cluster.exclude(dead);
    NodeProcess successor = cluster.newNode(dead.id());
    assertThat(run("member", "update", Integer.toString(dead.id()), peerUrls(successor)))
        .contains("updated in cluster");
    cluster.join(successor);
    cluster.awaitVoters();
    write();
  }

  private void remove(NodeProcess node) {
    assertThat(run("member", "remove", Integer.toString(node.id())))
        .contains("removed from cluster");
    cluster.exclude(node);
    cluster.awaitVoters();
    write();
  }

  private void write() {
    run("put", "step/" + ++written, "x");
  }

  private String run(String... words) {
    Etcdctl.Result result = new Etcdctl(cluster.endpoints(), directory).call("", words);
    assertThat(result.exitCode()).as("%s: %s", List.of(words), result.err()).isZero();
    return result.out();
  }

  private static String listed(NodeProcess node, boolean learner) {
    return String.join(
        ", ", node.id() + ", started", "node" + node.id(), url(node), url(node), "" + learner);
  }

  private static String peerUrls(NodeProcess node) {
    return "--peer-urls=" + url(node);
  }

  private static String url(NodeProcess node) {
    return "http://127.0.0.1:" + node.port();
  }
}

package raftkv.cli.ui;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.testing.KvCluster;

/** The line above every page, which names the cluster and its health. */
@Tag("long")
class ClusterHealthTest {
  private static void awaitHealth(Visitor visitor, String text) {
    await()
        .atMost(Visitor.PATIENCE)
        .untilAsserted(() -> assertThat(visitor.get("health").cluster()).startsWith(text));
  }

  @Test
  void everyPageNamesTheClusterAndFollowsItsHealth() throws IOException {
    try (KvCluster cluster = Visitor.patientCluster().nodes(3).start();
        Visitor visitor = new Visitor(cluster.client())) {
      cluster.client().put("a", "v");
      String id = cluster.client().get("a").by().clusterId();
      String name = cluster.endpoint(1) + " cluster " + id.substring(0, 8);
      awaitHealth(visitor, name + " Healthy");
      for (String page :
          List.of("", "key", "edit", "delete", "revert", "history", "locks", "clients", "none")) {
        assertThat(visitor.get("./" + page + "?key=a").cluster()).startsWith(name);
      }

      cluster.kill(1);
      awaitHealth(visitor, name + " Degraded");
      cluster.kill(2);
      awaitHealth(visitor, name + " Unavailable");
      cluster.kill(3);
      awaitHealth(visitor, name + " Unreachable");
      List.of(1, 2, 3).forEach(cluster::startNode);
      awaitHealth(visitor, name + " Healthy");
    }
  }

  @Test
  void endpointsOfTwoClustersAreNotNamedAsOne() throws IOException {
    try (KvCluster one = KvCluster.start(1);
        KvCluster other = KvCluster.start(1);
        KvClient client =
            KvClient.connect(ClientConfig.of(List.of(one.endpoint(1), other.endpoint(1))));
        Visitor visitor = new Visitor(client)) {
      awaitHealth(visitor, one.endpoint(1) + " Several clusters");
    }
  }
}

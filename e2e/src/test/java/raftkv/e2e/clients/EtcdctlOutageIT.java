package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/** Go's client while a cluster returns from an outage. */
@Tag("long")
class EtcdctlOutageIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void watchSurvivesANodeThatWaitsLongForItsQuorum() {
    try (Cluster cluster = Cluster.of(2, directory, Cluster.PATIENT_ELECTIONS)) {
      cluster.startAll();
      cluster.awaitHealthy();
      Etcdctl etcdctl = new Etcdctl(cluster.endpoints().subList(0, 1), directory);
      etcdctl.run("put", "key", "before");
      Etcdctl.Running watch = etcdctl.start("watch", "key", "--rev=" + etcdctl.revisionOf("key"));
      try {
        watch.awaitOutput("before");
        cluster.nodes().forEach(NodeProcess::kill);

        cluster.node(1).start();
        await("the watch has been turned away, or has ended")
            .atMost(Duration.ofSeconds(60))
            .until(() -> watch.hasWarnedOrEnded("server is starting"));
        cluster.node(2).start();
        cluster.awaitHealthy();
        etcdctl.run("put", "key", "after");

        await().atMost(Duration.ofSeconds(60)).until(() -> watch.hasSaidOrEnded("after"));
        assertThat(watch.said()).isEqualTo("PUT\nkey\nbefore\nPUT\nkey\nafter\n");
      } finally {
        watch.terminate();
      }
    }
  }
}

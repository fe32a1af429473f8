package raftkv.e2e.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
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

        int httpPort = Installation.freePorts(1).get(0);
        cluster.node(1).install(null, "--http-port", String.valueOf(httpPort));
        cluster.node(1).start();
        await("the watch has been turned away")
            .atMost(Duration.ofSeconds(60))
            .ignoreExceptionsInstanceOf(IOException.class)
            .until(() -> refusedWatches(httpPort) > 0);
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

  /** Asks the node, because etcdctl retries in silence. */
  private static double refusedWatches(int httpPort) throws IOException {
    try (InputStream metrics =
        URI.create("http://localhost:" + httpPort + "/metrics").toURL().openStream()) {
      return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith("grpc_server_handled_total"))
          .filter(line -> line.contains("\"etcdserverpb.Watch\"") && line.contains("Unavailable"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }
}

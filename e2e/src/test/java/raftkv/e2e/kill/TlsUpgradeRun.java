package raftkv.e2e.kill;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;

/**
 * Goal: a cluster of the newest release moves to the current version and to TLS at once, by the
 * steps of the manual, while clients write and read. Method: each node is replaced by the current
 * program, which has a certificate and takes connections without TLS too; then the clients get
 * certificates; then each node is started again without the exception.
 */
class TlsUpgradeRun {
  private static final Path RELEASED = Path.of(System.getProperty("released", "released"));
  private static final int WRITES_BETWEEN = 300;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void clusterOfTheReleaseMovesToTlsUnderLoad() throws IOException {
    Certificates certificates = Certificates.in(directory);
    try (Cluster cluster = Cluster.of(3, directory);
        KvClient withoutCertificate = cluster.connect()) {
      cluster.nodes().forEach(node -> node.install(RELEASED));
      cluster.startAll();
      cluster.awaitHealthy();

      Load before =
          restartAll(cluster, "", node -> certificates.install(node, "--tls-optional", "yes"));
      cluster.useTls(certificates.client("client-web"));
      Load after = restartAll(cluster, "tls-", certificates::install);

      assertThat(catchThrowableOfType(KvException.class, () -> withoutCertificate.get("k")))
          .isNotNull();
      check(cluster, before, "replaced without TLS");
      check(cluster, after, "restarted with TLS");
    }
  }

  /**
   * Starts each node with other programs or options while clients write to keys with the prefix.
   */
  private static Load restartAll(Cluster cluster, String prefix, Consumer<NodeProcess> install) {
    try (Load load = Load.start(cluster, prefix)) {
      load.awaitProgress(WRITES_BETWEEN);
      for (NodeProcess node : cluster.nodes()) {
        node.terminate();
        assertThat(node.exitCode()).isZero();
        load.awaitProgress(WRITES_BETWEEN);
        install.accept(node);
        node.start();
        cluster.awaitHealthy();
        load.awaitProgress(WRITES_BETWEEN);
      }
      load.stop();
      return load;
    }
  }

  private static void check(Cluster cluster, Load load, String part) throws IOException {
    Verdict verdict = Verdict.of(cluster, load);
    verdict.report("move to TLS: " + part + "\n", "tls-upgrade-run.txt");
    verdict.mustHold();
  }
}

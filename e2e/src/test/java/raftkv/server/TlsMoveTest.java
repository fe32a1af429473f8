package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.TestCertificates;

/** A running cluster is moved to TLS, node by node. */
@Tag("long")
@Timeout(120)
class TlsMoveTest {
  private static final Path CERTS = TestCertificates.directory();

  @TempDir Path directory;

  @Test
  void nodesWithAndWithoutTlsAreOneClusterWhileItIsOptional() {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).build()) {
      cluster.startNode(1);
      cluster.startNode(2, options(2, "yes"));
      cluster.startNode(3, options(3, "yes"));
      ClientConfig plain = config(cluster, 2);
      ClientConfig secured =
          plain.withTls(
              TlsConfig.of(
                  CERTS.resolve("client-web/ca.crt"),
                  CERTS.resolve("client-web/tls.crt"),
                  CERTS.resolve("client-web/tls.key")));

      try (KvClient before = KvClient.connect(plain);
          KvClient after = KvClient.connect(secured)) {
        before.put("a", "1");
        assertThat(after.get("a").entry().value().toText()).isEqualTo("1");

        // The last node skips a step: it takes no other connections from now on.
        cluster.stop(1);
        cluster.startNode(1, options(1, "no"));
        cluster.stop(2);
        cluster.startNode(2, options(2, "no"));
        after.put("a", "2");

        assertThat(after.get("a").entry().value().toText()).isEqualTo("2");
      }
    }
  }

  private static ClientConfig config(KvCluster cluster, int node) {
    return ClientConfig.of(List.of("127.0.0.1:" + cluster.port(node)))
        .withTimeout(Duration.ofSeconds(60));
  }

  private static String[] options(int id, String optional) {
    Path own = CERTS.resolve("node" + id);
    List<String> options = new ArrayList<>(List.of("--tls-optional", optional));
    options.addAll(List.of("--tls-cert", own.resolve("tls.crt").toString()));
    options.addAll(List.of("--tls-key", own.resolve("tls.key").toString()));
    options.addAll(List.of("--tls-ca", own.resolve("ca.crt").toString()));
    return options.toArray(new String[0]);
  }
}

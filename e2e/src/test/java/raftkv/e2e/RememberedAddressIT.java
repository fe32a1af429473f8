package raftkv.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.cli.CleanEnvironment;
import raftkv.client.ClientConfig;
import raftkv.client.ClusterCalls;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Waiting;

/** Names are deleted, and their addresses stay with the cluster or go to another one (ADR 130). */
@Tag("long")
@Timeout(180)
class RememberedAddressIT {
  private static final String RECORDS = "127.0.0.1 kv1.test kv2.test\n";
  private static final String FAILED = "failed";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  /**
   * For each line of input, writes with a lasting client and a new one. Prints who has acknowledged
   * it.
   */
  static final class Writer {
    private Writer() {}

    public static void main(String[] endpoints) {
      Security.setProperty("networkaddress.cache.ttl", "0");
      Security.setProperty("networkaddress.cache.negative.ttl", "0");
      ClientConfig config = ClientConfig.of(List.of(endpoints)).withTimeout(Duration.ofSeconds(3));
      try (KvClient client = KvClient.builder(config).connect()) {
        new BufferedReader(new InputStreamReader(System.in, UTF_8))
            .lines()
            .forEach(key -> {
              try (KvClient another = KvClient.connect(config)) {
                String cluster = put(client, key);
                System.out.println(cluster.equals(put(another, key)) ? cluster : FAILED);
              }
            });
      }
    }

    private static String put(KvClient client, String key) {
      try {
        return client.put(key, "").by().clusterId();
      } catch (KvException failure) {
        return FAILED;
      }
    }
  }

  @Test
  void aClientWritesToAnotherClusterOnlyIfDnsNamesIt() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.start();
      Process writer = startWriter("kv1.test:" + node.port());
      try {
        String own = awaitWrite(writer);
        hosts("client", "");
        node.kill();
        node.start();
        assertThat(awaitWrite(writer)).isEqualTo(own);

        node.kill();
        node.wipe();
        node.start();
        cluster.awaitHealthy();
        assertThat(write(writer)).isEqualTo(FAILED);
        assertThat(cluster.awaitValue("a status", () -> cluster.status(node)).getSessionCount())
            .isZero();

        hosts("client", RECORDS);
        assertThat(awaitWrite(writer)).isNotEqualTo(own);
      } finally {
        writer.destroyForcibly();
      }
    }
  }

  /** With a secret, so that the check has to pass the proof first. */
  @Test
  void aNodeGreetsABlankPeerOnlyIfDnsNamesIt() throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
    try (Cluster cluster =
        Cluster.of(2, directory, List.of("--cluster-secret-file", "" + secret))) {
      NodeProcess peer = cluster.node(2);
      for (NodeProcess node : cluster.nodes()) {
        node.usePeers("1=kv1.test:" + cluster.node(1).port() + ",2=kv2.test:" + peer.port());
        start(node);
      }
      cluster.awaitHealthy();
      hosts("hosts1", "");
      peer.kill();
      start(peer);
      cluster.awaitHealthy();

      peer.kill();
      peer.wipe();
      peer.usePeers("1=localhost:" + Installation.freePorts(1).get(0));
      start(peer);
      try (KvClient client = Cluster.connectTo(cluster.node(1))) {
        ClusterCalls calls = client.cluster();
        await("a refusal")
            .atMost(Waiting.PATIENCE)
            .untilAsserted(() ->
                assertThat(calls.health(0, Waiting.PATIENCE).join().toString())
                    .contains("kv2.test no longer resolves"));

        hosts("hosts1", RECORDS);
        await("a link")
            .atMost(Waiting.PATIENCE)
            .until(() -> calls.members(0, Waiting.PATIENCE).join().getMembers(1).getReachable());
      }
    }
  }

  private void start(NodeProcess node) throws IOException {
    node.startWith(
        Map.of("KV_JAVA_OPTS", "-XX:TieredStopAtLevel=1 " + hosts("hosts" + node.id(), RECORDS)));
  }

  private Process startWriter(String endpoint) throws IOException {
    return CleanEnvironment.process(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            hosts("client", RECORDS),
            "-cp",
            System.getProperty("java.class.path"),
            Writer.class.getName(),
            endpoint)
        .redirectError(directory.resolve("writer.err").toFile())
        .start();
  }

  private static String awaitWrite(Process writer) {
    return await("a write")
        .atMost(Waiting.PATIENCE)
        .until(() -> write(writer), id -> !id.equals(FAILED));
  }

  private static String write(Process writer) throws IOException {
    writer.outputWriter(UTF_8).append("key\n").flush();
    return writer.inputReader(UTF_8).readLine();
  }

  /** Writes a hosts file, and returns the option that makes a JVM use it. */
  private String hosts(String name, String records) throws IOException {
    return "-Djdk.net.hosts.file=" + Files.writeString(directory.resolve(name), records);
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.admin.Tools;
import raftkv.errors.ExitCode;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Monitoring and backups of whole servers: node 1 is the only voter, and node 2 a replica. */
@Tag("long")
@Timeout(120)
final class ReplicaServerTest {
  private final MonitoringClient voter = new MonitoringClient();
  private final MonitoringClient replica = new MonitoringClient();

  @TempDir Path directory;
  private KvCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = Internals.withoutPeers(directory, 2);
    cluster.startNode(1, "--http-port", "" + voter.port);
    cluster.startNode(
        2, "--http-port", "" + replica.port, "--join", "" + cluster.port(1), "--replica");
    replica.awaitMetric("raftkv_serving 1");
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  /** Safety rule 13.22. */
  @Test
  void aReplicaIsNoSpareVoterAndItsSeriesEndWithItsRemoval() throws Exception {
    assertThat(voter.page("/metrics").lines())
        .contains(
            "raftkv_member_role{member=\"2\",role=\"replica\"} 1",
            "raftkv_voters 1",
            "raftkv_spare_voters 0")
        .doesNotContain("raftkv_configuration_index 0");
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(voter.page("/"))
                .contains(">replica</td>", "<b>None</b>", "quorum is 1 of 1"));

    ReflectionClient.of(cluster, 1).call("kv.v1.ClusterService/RemoveMember", "{\"nodeId\":2}");

    // The health monitor drops the member at its next poll.
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(voter.page("/metrics"))
                .contains("member=\"1\"")
                .doesNotContain("member=\"2\""));
    replica.awaitMetric("raftkv_role{role=\"suspended\"} 1");
  }

  /** Safety rule 13.21. */
  @Test
  void aBackupFromTheReplicaBecomesAClusterOfItsOwn() throws Exception {
    ReflectionClient.of(cluster, 1)
        .call("kv.v1.KvService/Put", "{\"key\":\"k\",\"value\":\"backed up\"}");
    Path backup = Files.write(directory.resolve("backup"), backupFrom(2));
    Path other = directory.resolve("other");
    String target = "--data-dir=" + other.resolve("node1");
    String[] restore = {"restore", "" + backup, "--id=1", "--members=1", "--cluster=test", target};

    assertThat(Tools.run(restore, System.out, System.err)).isEqualTo(ExitCode.CLEAN);

    try (KvCluster restored = Internals.clusterIn(other, 1).start()) {
      assertThat(ReflectionClient.of(restored, 1).call("kv.v1.KvService/Get", "{\"key\":\"k\"}"))
          .contains("backed up");
      assertThat(ReflectionClient.of(restored, 1).call("kv.v1.ClusterService/Members", "{}"))
          .contains(":" + restored.port(1) + "\"")
          .doesNotContain(":" + cluster.port(1) + "\"", ":" + cluster.port(2) + "\"");
    }
  }

  private byte[] backupFrom(int node) throws Exception {
    ByteArrayOutputStream file = new ByteArrayOutputStream();
    Pattern.compile("\"data\":\"([^\"]+)\"")
        .matcher(ReflectionClient.of(cluster, node).call("kv.v1.ClusterService/Backup", "{}"))
        .results()
        .forEach(piece -> file.writeBytes(Base64.getDecoder().decode(piece.group(1))));
    return file.toByteArray();
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Whole servers of which node 1 is the only founder. */
@Tag("long")
@Timeout(120)
final class JoinedServerTest {
  private static final String VALUE = "a value that is easy to find in the log";

  @TempDir Path directory;
  private KvCluster cluster;

  @BeforeEach
  void create() {
    cluster = Internals.withoutPeers(directory, 2);
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void healthFileFollowsANodeFromJoiningToItsRemoval() throws Exception {
    join();
    awaitHealth(2, "not serving: joining: no response from 127.0.0.1:" + cluster.port(1));

    found();
    awaitHealth(2, "serving");

    ReflectionClient.of(cluster, 1).call("kv.v1.ClusterService/RemoveMember", "{\"nodeId\":2}");
    awaitHealth(2, "not serving: removed");
  }

  /** Safety rules 13.18 and 13.20: only the data names the other member. */
  @Test
  void grownClusterRestartsAndRepairsALogWithoutPeersOrJoin() throws Exception {
    found();
    awaitHealth(
        1, "not serving: forming: waiting for a response from 127.0.0.1:" + cluster.port(2));
    join();
    awaitHealth(2, "serving");
    put();
    assertThat(get(2)).contains(VALUE);
    cluster.stop(2);
    cluster.stop(1);
    damageValue();

    cluster.startNode(2);
    cluster.startNode(1);

    assertThat(get(1)).contains(VALUE);
  }

  @Test
  void everyMemberWarnsOfAFounderThatCannotRejoin() throws Exception {
    found();
    join();
    awaitHealth(2, "serving");
    cluster.stop(1);

    cluster.startNode(1);

    ReflectionClient other = ReflectionClient.of(cluster, 2);
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(other.call("kv.v1.ClusterService/Health", "{}"))
                .contains("HEALTH_STATE_HEALTHY", "founder_cannot_rejoin")
                .contains("--join-required 127.0.0.1:" + cluster.port(2)));
  }

  @Test
  void damagedLogOfAClusterThatNeverGrewEndsTheStart() throws Exception {
    cluster.startNode(1);
    put();
    cluster.stop(1);
    damageValue();

    StorageFailure failure = catchThrowableOfType(StorageFailure.class, () -> cluster.startNode(1));

    assertThat(failure.exitCode()).isEqualTo(ExitCode.DAMAGED);
  }

  private void found() {
    cluster.startNode(1, "--peers", "" + cluster.port(1), "--join", "" + cluster.port(2));
  }

  private void join() {
    cluster.startNode(2, "--join", String.valueOf(cluster.port(1)));
  }

  private void put() throws Exception {
    ReflectionClient.of(cluster, 1)
        .call("kv.v1.KvService/Put", "{\"key\":\"k\",\"value\":\"" + VALUE + "\"}");
  }

  private String get(int node) throws Exception {
    return ReflectionClient.of(cluster, node).call("kv.v1.KvService/Get", "{\"key\":\"k\"}");
  }

  private void damageValue() throws IOException {
    Path segment = directory.resolve("node1/segment-0000000001.wal");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(VALUE)] ^= 1;
    Files.write(segment, bytes);
  }

  private void awaitHealth(int node, String state) {
    Path file = directory.resolve("node" + node).resolve(HealthFile.NAME);
    Callable<String> content = () -> Files.exists(file) ? Files.readString(file) : "";
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(content, text -> text.contains("\n" + state));
  }
}

package raftkv.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.ports.MemoryPlan;
import raftkv.storage.DataDirectory;

@Timeout(180)
final class KvClusterTest {
  private static final KvCluster.Builder PATIENT =
      KvCluster.builder()
          .client(config -> KvClient.connect(config.withTimeout(Duration.ofSeconds(60))));

  private final List<ServerSocket> thieves = new ArrayList<>();

  @AfterEach
  void releasePorts() throws IOException {
    for (ServerSocket thief : thieves) {
      thief.close();
    }
  }

  @Test
  void nodeKeepsItsDataAcrossRestartsAndClosingDeletesIt() {
    KvCluster cluster = PATIENT.start();
    try (cluster) {
      cluster.client().put("greeting", "hello");

      cluster.restart(1);
      cluster.kill(1);
      assertThat(cluster.isRunning(1)).isFalse();
      cluster.restart(1);

      assertThat(greeting(cluster)).isEqualTo("hello");
      assertThat(cluster.directory(1)).isNotEmptyDirectory();
    }
    assertThat(cluster.directory(1).getParent()).doesNotExist();
    assertThatThrownBy(cluster::client).hasMessage("the cluster is closed");
    assertThatThrownBy(() -> cluster.restart(1)).hasMessage("the cluster is closed");
  }

  @Tag("long")
  @Test
  void threeNodesOutliveTheirLeaderAndTheLossOfQuorum() {
    try (KvCluster cluster = PATIENT.nodes(3).start()) {
      cluster.client().put("greeting", "hello");
      int first = cluster.leader();

      cluster.kill(first);
      assertThat(cluster.leader()).isNotEqualTo(first);
      assertThat(greeting(cluster)).isEqualTo("hello");

      List.of(1, 2, 3).forEach(cluster::stop);
      List.of(1, 2, 3).forEach(cluster::restart);
      assertThat(greeting(cluster)).isEqualTo("hello");
    }
  }

  @Test
  void givenDirectoryOutlivesTheCluster(@TempDir Path directory) {
    try (KvCluster cluster = PATIENT.directory(directory).start()) {
      cluster.client().put("greeting", "hello");
    }
    try (KvCluster cluster = PATIENT.directory(directory).start()) {
      assertThat(greeting(cluster)).isEqualTo("hello");
    }
  }

  @Test
  void nodeIsSizedForItsOwnMemoryAndHasSmallSegments() throws Exception {
    try (KvCluster cluster = PATIENT.memoryPerNode(64 << 20).start()) {
      ClusterNode node = cluster.running().get(1);
      Awaitility.await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              node.embedded().status().get().store().maxIndexBytes() == MemoryPlan.index(64 << 20));

      String large = "v".repeat(1 << 20);
      for (int i = 0; i < 6; i++) {
        cluster.client().put("greeting", large);
      }
      assertThat(greeting(cluster)).isEqualTo(large);
      cluster.stop(1);
      try (Stream<Path> files = Files.list(cluster.directory(1))) {
        assertThat(
                files.filter(
                    file -> file.getFileName().toString().startsWith(DataDirectory.SEGMENT_PREFIX)))
            .isNotEmpty()
            .allMatch(file -> file.toFile().length() <= 5 << 20);
      }
    }
  }

  @Test
  void failedNodeIsStoppedAndReportedOnceWithItsCauseAndCanBeRestarted() {
    try (KvCluster cluster = PATIENT.start()) {
      cluster.client().put("greeting", "hello");

      RuntimeException bug = breakNode(cluster);

      assertThatThrownBy(cluster::leader)
          .hasMessageStartingWith("node 1 failed with exit code 14")
          .cause()
          .isSameAs(bug);
      cluster.restart(1);
      assertThat(greeting(cluster)).isEqualTo("hello");
    }
  }

  @Test
  void closeReportsAFailureAndStillCleansUp() {
    KvCluster cluster = KvCluster.start(1);
    RuntimeException bug = breakNode(cluster);

    assertThatThrownBy(cluster::close).cause().isSameAs(bug);

    assertThat(cluster.directory(1).getParent()).doesNotExist();
    cluster.close();
  }

  /** Throws an exception on the loop of node 1, and waits until the node has stopped. */
  static RuntimeException breakNode(KvCluster cluster) {
    RuntimeException bug = new IllegalStateException("planted");
    cluster
        .running()
        .get(1)
        .embedded()
        .requests()
        .status(status -> {
          throw bug;
        });
    Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> !cluster.isRunning(1));
    return bug;
  }

  @Test
  void startTakesOtherPortsIfOneIsLost() {
    try (KvCluster cluster = losingPorts(4).start()) {
      assertThat(thieves).extracting(ServerSocket::getLocalPort).doesNotContain(cluster.port(1));
      assertThat(cluster.leader()).isEqualTo(1);
    }
  }

  @Test
  void startGivesUpAfterFiveLostPorts() {
    assertThatThrownBy(() -> losingPorts(5).start())
        .hasMessageContaining("port " + thieves.get(4).getLocalPort());
  }

  /** Another socket takes that many ports between their reservation and the node's start. */
  private KvCluster.Builder losingPorts(int count) {
    AtomicInteger left = new AtomicInteger(count);
    KvCluster.Builder builder = KvCluster.builder();
    builder.ports =
        () -> {
          ReservedPort port = ReservedPort.any();
          if (left.getAndDecrement() > 0) {
            occupy(port.number);
          }
          return port;
        };
    return builder;
  }

  private void occupy(int port) {
    try {
      thieves.add(new ServerSocket(port, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void portOfAStoppedNodeIsNotGivenToAnotherCluster() {
    try (KvCluster stopped = KvCluster.builder().build();
        ReservedPort other = ReservedPort.from(stopped.port(1))) {
      assertThat(other.number).isNotEqualTo(stopped.port(1));
    }
  }

  @Test
  void waitWithoutQuorumEndsWithTheStateOfEachNode() {
    KvCluster.Builder builder = KvCluster.builder().nodes(3);
    builder.timeout = Duration.ZERO;
    try (KvCluster cluster = builder.build()) {
      assertThatThrownBy(cluster::leader).hasMessage("no node is running");

      cluster.startNode(1);

      assertThatThrownBy(cluster::awaitReady)
          .hasMessageStartingWith("the cluster is not ready after 0 s: node 1: ")
          .hasMessageEndingWith("; node 2: stopped; node 3: stopped");
      assertThatThrownBy(() -> cluster.startNode(1)).hasMessage("node 1 is already running");
    }
  }

  @Test
  void wrongSettingsAreNamed() {
    assertThatThrownBy(() -> KvCluster.start(0)).hasMessage("a cluster has 1 to 7 nodes, not 0");
    assertThatThrownBy(() -> KvCluster.start(8)).hasMessage("a cluster has 1 to 7 nodes, not 8");
    assertThatThrownBy(() -> PATIENT.memoryPerNode(128)).hasMessageContaining("at least 64 MiB");
    assertThatThrownBy(() -> PATIENT.options("--bogus").start()).hasMessageContaining("--bogus");
    assertThatThrownBy(() -> PATIENT.options("--port=1").start())
        .hasMessageContaining("set by the cluster");
    assertThatThrownBy(() -> PATIENT.options("--config=kv.conf").start())
        .hasMessageContaining("--config is not supported");
    try (KvCluster cluster = PATIENT.build()) {
      assertThatThrownBy(() -> cluster.stop(2)).hasMessage("no node 2: the ids are 1 to 1");
    }
  }

  private static String greeting(KvCluster cluster) {
    return cluster.client().get("greeting").entry().value().toText();
  }
}

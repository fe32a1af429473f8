package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.protobuf.Struct;
import com.google.protobuf.Value;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.errors.ExitCode;
import raftkv.errors.StorageFailure;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Tests how servers start, refuse to start, lose each other, and stop. */
@Timeout(120)
class ServerLifeTest {
  private static final String PUT = "kv.v1.KvService/Put";
  private static final String GET = "kv.v1.KvService/Get";
  private static final String STATUS = "kv.v1.ClusterService/Status";

  @TempDir Path directory;

  @Test
  void nodeWithoutPeersServesAtOnceAndKeepsItsData() throws Exception {
    try (KvCluster alone = Internals.clusterIn(directory, 1).build()) {
      alone.startNode(1);
      put(alone, 1, "k", "v");
      alone.stop(1);
      alone.startNode(1);

      assertThat(value(alone, 1, "k")).isEqualTo("v");
    }
  }

  @Test
  void clusterServesOnWithoutItsLeaderAndTakesItBack() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      put(cluster, 1, "before", "1");
      int leader = field(cluster, 1, "leaderId");
      int other = leader % 3 + 1;

      cluster.stop(leader);
      put(cluster, other, "after", "2");
      cluster.startNode(leader);

      for (int node = 1; node <= 3; node++) {
        assertThat(value(cluster, node, "before")).isEqualTo("1");
        assertThat(value(cluster, node, "after")).isEqualTo("2");
      }
    }
  }

  @Tag("long")
  @Test
  void newClusterWaitsForAllItsMembersAndSaysSo() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).build()) {
      cluster.startNode(1);
      cluster.startNode(2);

      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> status(cluster, 1, "condition").contains("waiting for members 3"));
      StatusRuntimeException refused =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () ->
                  ReflectionClient.of(cluster, 1)
                      .callWithoutDeadline(PUT, "{\"key\":\"too\",\"value\":\"early\"}"));
      assertThat(refused.getStatus().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(ReflectionClient.of(cluster, 1).details(refused, "kv.v1.KvService"))
          .contains("NOT_READY", "NOT_APPLIED", "waiting for members 3");

      cluster.startNode(3);
      put(cluster, 1, "now", "fine");
    }
  }

  @Test
  void directoryIsHeldByOneServerAndBelongsToOneNode() {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).build()) {
      cluster.startNode(1);

      StorageFailure second =
          catchThrowableOfType(StorageFailure.class, () -> startInDirectoryOfNode1(cluster, 1, 3));
      cluster.stop(1);
      StorageFailure foreign =
          catchThrowableOfType(StorageFailure.class, () -> startInDirectoryOfNode1(cluster, 2, 3));

      assertThat(second.exitCode()).isEqualTo(ExitCode.IDENTITY);
      assertThat(foreign.exitCode()).isEqualTo(ExitCode.IDENTITY);
    }
  }

  @Test
  void takenPortIsOneSentence() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 1).build();
        ServerSocket taken =
            new ServerSocket(
                cluster.port(1), 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}))) {
      StartFailure failure = catchThrowableOfType(StartFailure.class, () -> cluster.startNode(1));

      assertThat(taken.isBound()).isTrue();
      assertThat(failure.exitCode()).isEqualTo(ExitCode.UNAVAILABLE);
      assertThat(failure).hasMessageContaining("port " + cluster.port(1));
    }
  }

  @Test
  void optionsThatContradictTheClustersLimitsAreRefused() throws Exception {
    try (KvCluster alone = Internals.clusterIn(directory, 1).build()) {
      alone.startNode(1, "--max-sessions", "50");
      put(alone, 1, "k", "v");
      alone.stop(1);

      StartFailure failure =
          catchThrowableOfType(
              StartFailure.class, () -> alone.startNode(1, "--max-sessions", "60"));
      assertThat(failure.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(failure).hasMessageContaining("max sessions 50");
      assertThat(failure).hasMessageContaining("60");
      alone.startNode(1);
      assertThat(value(alone, 1, "k")).isEqualTo("v");
    }
  }

  /** Without --peers, the node would never serve, or serve alone. */
  @Tag("long")
  @Test
  void otherMembersThanThoseOfTheDataAreRefused() throws Exception {
    try (KvCluster cluster = Internals.clusterIn(directory, 3).start()) {
      put(cluster, 1, "k", "v");
      cluster.stop(1);

      StartFailure alone = refusedStart(cluster, 1);
      StartFailure two = refusedStart(cluster, 2);
      cluster.startNode(1);

      assertThat(alone.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(alone)
          .hasMessageStartingWith("--peers is missing: " + directory)
          .hasMessageContaining("a cluster of nodes 1, 2, 3;");
      assertThat(two.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(two).hasMessageContaining("a cluster of nodes 1, 2, 3, not of nodes 1, 2;");
      assertThat(value(cluster, 1, "k")).isEqualTo("v");
    }
  }

  /** Starts node 1 as one of that many founders. */
  private static StartFailure refusedStart(KvCluster cluster, int founders) {
    return catchThrowableOfType(
        StartFailure.class, () -> startInDirectoryOfNode1(cluster, 1, founders));
  }

  private static void startInDirectoryOfNode1(KvCluster cluster, int id, int founders) {
    EmbeddedNode.Settings own = Internals.settings(cluster, id);
    EmbeddedNode.start(
        new EmbeddedNode.Settings(
            id,
            own.port(),
            own.founders().subList(0, founders),
            cluster.directory(1),
            List.of(),
            own.memoryBytes(),
            own.wallMillis()),
        failure -> {});
  }

  /** The write has an identity, so that a node may forward it again after a leader change. */
  private static void put(KvCluster cluster, int node, String key, String value) throws Exception {
    String request = "{\"key\":\"%s\",\"value\":\"%s\",\"clientId\":\"%s\",\"seqNum\":1}";
    ReflectionClient.of(cluster, node).call(PUT, request.formatted(key, value, key));
  }

  private static String value(KvCluster cluster, int node, String key) throws Exception {
    return parsed(ReflectionClient.of(cluster, node).call(GET, "{\"key\":\"" + key + "\"}"))
        .getFieldsOrDefault("value", Value.getDefaultInstance())
        .getStringValue();
  }

  private static int field(KvCluster cluster, int node, String name) throws Exception {
    return (int)
        parsed(ReflectionClient.of(cluster, node).call(STATUS, "{}"))
            .getFieldsOrThrow(name)
            .getNumberValue();
  }

  private static String status(KvCluster cluster, int node, String name) throws Exception {
    return parsed(ReflectionClient.of(cluster, node).call(STATUS, "{}"))
        .getFieldsOrDefault(name, Value.getDefaultInstance())
        .getStringValue();
  }

  private static Struct parsed(String json) throws Exception {
    Struct.Builder answer = Struct.newBuilder();
    JsonFormat.parser().merge(json, answer);
    return answer.build();
  }
}

package raftkv.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.session.Outcome;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.StatusResponse;

/** More clients connect than a node's process can have open connections. */
@Tag("long")
class ConnectionsIT {
  private static final int OPEN_FILES = 260;
  private static final int IDLE_CLIENTS = 240;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  @Test
  void clientsBeyondTheLimitAreRefusedUntilOthersLeave() {
    try (Cluster cluster = Cluster.of(3, directory, Cluster.PATIENT_ELECTIONS)) {
      cluster.nodes().forEach(node -> node.limitOpenFiles(OPEN_FILES));
      cluster.startAll();
      NodeProcess leader = cluster.awaitHealthy();
      try (KvClient known = cluster.connect();
          IdleClients idle = new IdleClients()) {
        for (int i = 0; i < cluster.nodes().size(); i++) {
          known.cluster().status(i, PATIENCE).join();
        }
        cluster.nodes().forEach(node -> idle.connect(node.port()));
        cluster.nodes().forEach(node -> awaitFull(cluster, node));

        assertThatNewClientIsRefused(cluster);
        storeSeventeenMebibytes(known);
        NodeProcess follower = cluster.without(leader).get(0);
        follower.kill();
        follower.start();
        cluster.awaitHealthy();

        assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
        assertThat(String.join("\n", leader.log()))
            .contains("refused a connection: ", "(ulimit -n)")
            .doesNotContain("Too many open files");
      }
      try (KvClient late = cluster.connect()) {
        late.put("k", "after");
      }
    }
  }

  private static void awaitFull(Cluster cluster, NodeProcess node) {
    await(node + " has no connections left")
        .atMost(PATIENCE)
        .until(() -> {
          StatusResponse status = cluster.status(node);
          return status != null
              && status.getMaxClientConnections() > 0
              && status.getClientConnections() == status.getMaxClientConnections();
        });
  }

  /** On a busy machine an attempt can end before its refusal arrives. Then it is repeated. */
  private static void assertThatNewClientIsRefused(Cluster cluster) {
    Queue<String> trace = new ConcurrentLinkedQueue<>();
    ClientConfig hurried =
        ClientConfig.of(cluster.endpoints())
            .withTimeout(Duration.ofMillis(1_500))
            .withTrace(trace::add);
    await("a new client is certain that it was refused")
        .atMost(PATIENCE)
        .until(() -> outcomeOfPut(hurried) == Outcome.NOT_APPLIED);
    assertThat(trace).anyMatch(line -> line.matches(".*OVERLOADED.* clients at a time.*"));
  }

  private static Outcome outcomeOfPut(ClientConfig config) {
    try (KvClient late = KvClient.connect(config)) {
      return catchThrowableOfType(KvException.class, () -> late.put("k", "one too many")).outcome();
    }
  }

  /**
   * Writes enough for new segments of the log, to show that the node can still open its own files.
   */
  private static void storeSeventeenMebibytes(KvClient client) {
    String value = "x".repeat(1_000_000);
    for (int i = 0; i < 17; i++) {
      client.put("large" + i, value);
    }
  }

  /** Open connections that send no requests. */
  private static final class IdleClients implements AutoCloseable {
    private final List<Socket> sockets = new ArrayList<>();

    void connect(int port) {
      try {
        for (int i = 0; i < IDLE_CLIENTS; i++) {
          sockets.add(new Socket(InetAddress.getLoopbackAddress(), port));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void close() {
      try {
        for (Socket socket : sockets) {
          socket.close();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}

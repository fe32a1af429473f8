package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static raftkv.e2e.cluster.Waiting.eventually;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.KeyRange;
import raftkv.bench.pressure.Watchers;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Waiting;
import raftkv.proto.kv.v1.BackupRequest;
import raftkv.proto.kv.v1.ClusterServiceGrpc;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Connections and watches get the heap that the data leaves. Connections give it back as it grows.
 */
@Tag("long")
class ConnectionHeapIT {
  private static final int CLIENTS = 1_500;
  private static final int BUSY_CLIENTS = 450;

  /** HTTP/2's preface, and an empty SETTINGS frame. */
  private static final byte[] GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Socket> sockets = new ArrayList<>();
  private final List<Connection> clients = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    clients.forEach(Connection::close);
  }

  @Test
  void theNewestConnectionsAreClosedWhenTheStoreFills() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = start(cluster);
      try (Connection oldest = Api.ETCD.connect(node.endpoint())) {
        Bulk.fill(oldest, DATA, 1, 400);
        for (int i = 0; i < CLIENTS; i++) {
          connectIdle(node);
        }
        assertThat(status(cluster).getMaxClientConnections()).isGreaterThan(CLIENTS);

        Bulk.fill(oldest, DATA, 90_000, 400);

        node.awaitLog("closed the newest connections", "raise KV_HEAP");
        eventually("connections are closed")
            .until(() -> status(cluster).getClientConnections() < CLIENTS * 2 / 3);
        assertThat(status(cluster).getMaxClientConnections()).isLessThan(CLIENTS * 2 / 3);
        Bulk.fill(oldest, DATA, 1, 400);
      }
    }
  }

  /** The state leaves 9 MiB to idle connections. These take 11 MiB once they are busy. */
  @Test
  void admittedClientsStayWhenTheyBecomeBusyAndBackupsGetAPlace() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = start(cluster);
      Bulk.fill(connect(node), DATA, 44_000, 400);
      IntStream.range(0, BUSY_CLIENTS).forEach(i -> connect(node).get("k").join());

      Bulk.send(64 * BUSY_CLIENTS, 64, i -> clients.get(i % BUSY_CLIENTS).get("k"));
      for (int i = 0; i < CLIENTS; i++) {
        connectIdle(node);
      }
      awaitRefusal(node);

      ManagedChannel late = ManagedChannelBuilder.forTarget(node.endpoint()).usePlaintext().build();
      try {
        var backup =
            ClusterServiceGrpc.newBlockingStub(late).backup(BackupRequest.getDefaultInstance());
        backup.next();
        awaitRefusal(node);
        assertThat(backup).toIterable().last().matches(last -> !last.getSha256().isEmpty());
      } finally {
        late.shutdownNow();
      }
      clients.forEach(client -> client.get("k").join());
      assertThat(node.log()).noneMatch(line -> line.contains("closed the newest connections"));
    }
  }

  /** The limit for the number of streams is 1,280 on a connection. */
  @Test
  void aFullStoreRefusesNewWatchesAndServesTheOthers() {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = start(cluster);
      List<KeyRange> one = List.of(KeyRange.prefix("watched/"));
      Connection quiet = connect(node);
      Watchers early = quiet.watch(one, Connection.NOW).awaitCreated();
      long emptyLimit = status(cluster).getMaxClientConnections();
      Bulk.fill(quiet, DATA, 90_000, 400);
      eventually("the limits follow the state")
          .until(() -> status(cluster).getMaxClientConnections() < emptyLimit / 6);

      Connection leaking = connect(node);
      assertThatThrownBy(() ->
              IntStream.range(0, 1_200)
                  .forEach(i -> leaking.watch(one, Connection.NOW).awaitCreated()))
          .hasStackTraceContaining("heap has no room");

      Watchers late = connect(node).watch(one, Connection.NOW).awaitCreated();
      leaking.put("watched/k", Bulk.value(1)).join();
      early.awaitEvents(1);
      late.awaitEvents(1);
    }
  }

  private static NodeProcess start(Cluster cluster) {
    cluster.node(1).limitHeap("80m");
    cluster.startAll();
    return cluster.awaitHealthy();
  }

  private Connection connect(NodeProcess node) {
    Connection client = Api.ETCD.connect(node.endpoint());
    clients.add(client);
    return client;
  }

  private Socket connectIdle(NodeProcess node) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.port());
    sockets.add(socket);
    socket.getOutputStream().write(GREETING);
    return socket;
  }

  /** Returns when the node has closed a new connection, and so has judged all earlier ones. */
  private void awaitRefusal(NodeProcess node) throws IOException {
    Socket socket = connectIdle(node);
    socket.setSoTimeout((int) Waiting.PATIENCE.toMillis());
    socket.getInputStream().readAllBytes();
  }

  private static StatusResponse status(Cluster cluster) {
    return cluster.awaitValue("a status", () -> cluster.status(cluster.node(1)));
  }
}

package raftkv.e2e.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.eventually;
import static raftkv.e2e.limits.MonitoredCluster.DATA;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Bulk;
import raftkv.bench.pressure.Connection;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.StatusResponse;

/** Connections get the heap that the data leaves, and give it back as the data grows. */
@Tag("long")
class ConnectionHeapIT {
  private static final int CLIENTS = 1_500;

  /** HTTP/2's preface, and an empty SETTINGS frame. */
  private static final byte[] GREETING =
      "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private final List<Socket> sockets = new ArrayList<>();

  @AfterEach
  void disconnect() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Test
  void theNewestConnectionsAreClosedWhenTheStoreFills() throws IOException {
    try (Cluster cluster = Cluster.of(1, directory)) {
      NodeProcess node = cluster.node(1);
      node.limitHeap("80m");
      cluster.startAll();
      cluster.awaitHealthy();
      try (Connection oldest = Api.ETCD.connect(node.endpoint())) {
        Bulk.fill(oldest, DATA, 1, 400);
        for (int i = 0; i < CLIENTS; i++) {
          sockets.add(new Socket(InetAddress.getLoopbackAddress(), node.port()));
          sockets.get(i).getOutputStream().write(GREETING);
        }
        assertThat(status(cluster).getMaxClientConnections()).isGreaterThan(CLIENTS);

        Bulk.fill(oldest, DATA, 50_000, 400);

        node.awaitLog("closed the newest connections", "raise KV_HEAP");
        eventually("connections are closed")
            .until(() -> status(cluster).getClientConnections() < CLIENTS * 2 / 3);
        assertThat(status(cluster).getMaxClientConnections()).isLessThan(CLIENTS * 2 / 3);
        Bulk.fill(oldest, DATA, 1, 400);
      }
    }
  }

  private static StatusResponse status(Cluster cluster) {
    return cluster.awaitValue("a status", () -> cluster.status(cluster.node(1)));
  }
}

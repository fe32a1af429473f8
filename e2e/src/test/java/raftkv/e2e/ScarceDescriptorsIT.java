package raftkv.e2e;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.proto.kv.v1.StatusResponse;

/**
 * Goal: nodes that run out of file descriptors refuse writes but keep running. This happens with
 * {@code ulimit -n 260} and many clients. Method: the limit of the running nodes is set below the
 * number of their open files, so that they cannot open another one, and raised again later.
 */
@Tag("long")
class ScarceDescriptorsIT {
  private static final String VALUE = "v".repeat(1_000_000);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  private Cluster cluster;
  private KvClient client;

  @BeforeEach
  void start() {
    cluster = Cluster.started(directory, Cluster.PATIENT_ELECTIONS);
    cluster.awaitHealthy();
    client = cluster.connect();
    // Connect to every node while it still accepts connections, because any of them may become
    // leader.
    for (int i = 0; i < cluster.nodes().size(); i++) {
      client.cluster().status(i, Duration.ofSeconds(30)).join();
    }
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void nodesWithoutDescriptorsRefuseWritesAndRecover() {
    client.put("first", "1");
    cluster.nodes().forEach(node -> limitDescriptors(node, "16"));

    int written = putUntilRefused();

    assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
    assertThat(client.get("first").found()).as("reads still work").isTrue();
    eventually("the status names the cause")
        .untilAsserted(() ->
            assertThat(cluster.nodes())
                .anyMatch(node -> condition(node).equals("too many open files")));
    eventually("the log names the cause")
        .until(() ->
            cluster.nodes().stream()
                .flatMap(node -> node.log().stream())
                .anyMatch(line -> line.contains("too many open files")));

    cluster.nodes().forEach(node -> limitDescriptors(node, "1024"));
    eventually("service without a restart")
        .ignoreExceptionsInstanceOf(KvException.class)
        .untilAsserted(() -> client.put("last", "1"));
    assertThat(cluster.nodes()).allMatch(NodeProcess::isRunning);
    for (int i = 0; i < written; i++) {
      assertThat(client.get("k" + i).found()).as("answered write %d", i).isTrue();
    }
  }

  @Test
  void aNodeWithoutDescriptorsServesItsMetrics() throws IOException {
    NodeProcess node = cluster.node(1);
    try (Socket scraper = new Socket(InetAddress.getLoopbackAddress(), node.port())) {
      scraper.setSoTimeout(30_000);
      BufferedReader response =
          new BufferedReader(new InputStreamReader(scraper.getInputStream(), US_ASCII));
      // Once it has answered, the node has accepted the connection.
      scraper.getOutputStream().write(request("/livez", "keep-alive"));
      assertThat(response.readLine()).contains("200");
      limitDescriptors(node, "16");

      scraper.getOutputStream().write(request("/metrics", "close"));

      assertThat(response.lines().toList())
          .contains("process_max_fds 16")
          .noneMatch(line -> line.startsWith("process_open_fds"));
    }
    assertThat(node.isRunning()).isTrue();
  }

  private static byte[] request(String path, String connection) {
    return ("GET "
            + path
            + " HTTP/1.1\r\nHost: localhost\r\nConnection: "
            + connection
            + "\r\n\r\n")
        .getBytes(US_ASCII);
  }

  /** Writes until a write is refused and returns the number of answered writes. */
  private int putUntilRefused() {
    for (int i = 0; i < 100; i++) {
      String key = "k" + i;
      KvException refused = catchThrowableOfType(KvException.class, () -> client.put(key, VALUE));
      if (refused != null) {
        assertThat(refused.reason()).isIn("OVERLOADED", "DISK_FULL");
        return i;
      }
    }
    throw new AssertionError("no write was refused: 100 MB fit into the preallocated segments");
  }

  private String condition(NodeProcess node) {
    StatusResponse status = cluster.status(node);
    return status == null ? "no answer" : status.getCondition();
  }

  private void limitDescriptors(NodeProcess node, String limit) {
    Program program =
        Program.run(
            directory,
            Map.of(),
            Duration.ofSeconds(10),
            List.of("prlimit", "--pid", Long.toString(node.pid()), "--nofile=" + limit + ":"));
    assertThat(program.exitCode()).as(program.err()).isZero();
  }
}

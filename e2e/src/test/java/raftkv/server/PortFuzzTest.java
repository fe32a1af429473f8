package raftkv.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import raftkv.fuzz.Fuzzer;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;

/** Damaged input of all protocols on the {@code --port} of a real node. */
class PortFuzzTest {

  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final String SETTINGS = "\0\0\6\4\0\0\0\0\0" + "\0\4\0\1\0\0";
  private static final String TLS_HELLO = "\26\3\1\0\5\1\0\0\1\0";

  private static final List<String> OPENINGS =
      List.of(
          PREFACE + SETTINGS, TLS_HELLO, "GET /version HTTP/1.1\r\nHost: a\r\n\r\n", "PRI", "PUT ");

  private record Request(String methodAndPath, String header, String body) {}

  private static final List<Request> REQUESTS =
      List.of(
          new Request("GET /health?serializable=true&exclude=NOSPACE", "Origin: null", ""),
          new Request("GET /metrics", "Host: [::1]:9001", ""),
          new Request("POST /v1/put", "Host: a", "{\"key\":\"a\",\"value\":\"1\",\"ttl_ms\":9000}"),
          new Request("POST /v3/kv/range", "Grpc-Metadata-a-bin: YQ==", "{\"key\":\"YQ==\"}"),
          new Request("POST /v3/watch", "Grpc-Metadata-hasleader: true", "{\"create_request\":{}}"),
          new Request("POST /v3/lease/keepalive", "Authorization: AQID", "{\"ID\":1}{\"ID\":2}"));

  private static final List<String> WORDS =
      List.of("PRI ", " ", ":", "%", "[", "\"", "}", "0", "-", "\0", "\377", "-bin");

  private final Fuzzer fuzzer = new Fuzzer(WORDS);
  private final LoggedFaults logged = new LoggedFaults();

  @TempDir static Path directory;
  private static KvCluster cluster;
  private static int port;

  @BeforeAll
  static void start() {
    cluster = Internals.clusterIn(directory, 1).start();
    port = cluster.port(1);
  }

  @AfterEach
  void nodeStillServesAndHasLoggedNoFault() throws IOException {
    try (logged;
        RawHttp client = new RawHttp(port)) {
      assertThat(client.post("/v1/put", "{\"key\":\"k\"}").status()).isEqualTo(200);
    }
    assertThat(logged.lines).isEmpty();
    cluster.checkFailures();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void damagedOpeningGetsItsOwnProtocolOrNoResponse() {
    Set<String> outcomes =
        fuzzer.run(
            500,
            () -> {
              String opening = mutate(fuzzer.any(OPENINGS));
              return protocolOf(opening, exchange(opening.getBytes(ISO_8859_1)));
            });

    assertThat(outcomes).contains("HTTP/2", "HTTP/1.1", "closed");
  }

  @Test
  void damagedPathHeaderOrBodyGetsAResponse() {
    Set<Integer> statuses = fuzzer.run(600, () -> statusOf(damaged(fuzzer.any(REQUESTS))));

    assertThat(statuses).contains(200, 400, 403, 404, 405).doesNotContain(500);
  }

  private Request damaged(Request valid) {
    return switch (fuzzer.any(List.of("path", "header", "body"))) {
      case "path" -> {
        // A connection that begins with "PRI " is HTTP/2, and gets no response in HTTP/1.1.
        String line = mutate(valid.methodAndPath);
        yield line.startsWith("PRI ") ? valid : new Request(line, valid.header, valid.body);
      }
      case "header" -> new Request(valid.methodAndPath, mutate(valid.header), valid.body);
      default -> new Request(valid.methodAndPath, valid.header, mutate(valid.body));
    };
  }

  private String mutate(String text) {
    return new String(fuzzer.mutate(text.getBytes(ISO_8859_1)), ISO_8859_1);
  }

  /** The short deadline ends an idle watch. A write that it cut short would get status 500. */
  private int statusOf(Request request) throws IOException {
    try (RawHttp client = new RawHttp(port)) {
      String timeout = request.methodAndPath.contains("watch") ? "50m" : "30S";
      client.send(request.methodAndPath, request.body, "Grpc-Timeout: " + timeout, request.header);
      int status = client.head().status();
      assertThat(logged.lines).isEmpty();
      return status;
    }
  }

  /** Sends the bytes in pieces, half-closes, and reads until the node closes too. */
  private String exchange(byte[] opening) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(60_000);
      try {
        for (byte[] piece : fuzzer.split(opening)) {
          socket.getOutputStream().write(piece);
        }
        // A node that sees the half-close together with the preface may never send its SETTINGS.
        int awaited = new String(opening, ISO_8859_1).startsWith("PRI ") ? 1 : 0;
        String first = new String(socket.getInputStream().readNBytes(awaited), ISO_8859_1);
        socket.shutdownOutput();
        return first + new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
      } catch (SocketException reset) {
        return "";
      }
    }
  }

  private static String protocolOf(String opening, String response) {
    if (response.isEmpty()) {
      return "closed";
    }
    if (opening.startsWith("PRI ")) {
      assertThat(response.charAt(3)).as("the type of a SETTINGS frame").isEqualTo('\4');
      return "HTTP/2";
    }
    assertThat(response).startsWith("HTTP/1.1 ");
    return "HTTP/1.1";
  }
}

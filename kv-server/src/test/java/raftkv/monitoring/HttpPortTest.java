package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import raftkv.ports.DurationHistogram;
import raftkv.server.runtime.RequestThreads;

/** What the port for monitoring takes and refuses, while the node is starting. */
class HttpPortTest {
  private final DurationHistogram forces = new DurationHistogram();
  private HttpPort port;

  @BeforeEach
  void open() throws IOException {
    port =
        HttpPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Set.of("kv1.Example"),
            () -> 0,
            RequestThreads.of("http-test", 4),
            new MonitoringPages(StatusFixture.LOCAL, StatusFixture.metrics(forces, 9)),
            null);
  }

  @AfterEach
  void close() {
    port.close();
  }

  @ParameterizedTest
  @CsvSource({
    "GET,  /livez,   Host: localhost,                                   200",
    "HEAD, /livez,   Host: localhost,                                   200",
    "GET,  /readyz,  Host: 127.0.0.1:1,                                 503",
    "GET,  /version, Host: [::1]:9000,                                  200",
    "GET,  /metrics, Host: KV1.example:9000,                            200",
    "GET,  /,        Host: localhost,                                   503",
    "GET,  /keys,    Host: localhost,                                   404",
    "GET,  /%zz,     Host: localhost,                                   400",
    "GET,  /livez?a, Host: localhost,                                   200",
    "GET,  http://attacker.example/livez, Host: localhost,              421",
    "POST, /livez,   Host: localhost,                                   405",
    "PUT,  /livez,   Host: localhost,                                   405",
    "GET,  /livez,   Host: attacker.example,                            421",
    "GET,  /livez,   Host: 127.0.0.1.attacker.example,                  421",
    "GET,  /livez,   Host: localhost|Origin: http://attacker.example,   403",
    "GET,  /livez,   Host: localhost|Origin: null,                      403",
    "GET,  /livez,   Host: localhost|Origin: http://localhost,          200"
  })
  void answersWhatOnlyReads(String method, String path, String headers, int status)
      throws IOException {
    List<String> answer = ask(method, path, headers.split("\\|"));

    assertThat(answer.get(0)).startsWith("HTTP/1.1 " + status);
    assertThat(answer)
        .contains("X-Content-Type-Options: nosniff", "Cache-Control: no-store")
        .noneMatch(line -> line.toLowerCase(Locale.ROOT).startsWith("access-control"));
  }

  @ParameterizedTest
  @CsvSource({"GET", "POST"})
  void aRequestForTheApiIsSentToItsPort(String method) throws IOException {
    assertThat(ask(method, "/v1/get", "Host: localhost")).last().asString().contains("--port");
  }

  /** As load balancers and shell scripts send it. A browser always names a host. */
  @Test
  void http10NeedsNoHost() throws IOException {
    assertThat(send("GET /livez HTTP/1.0\r\n\r\n")).last().isEqualTo("ok");
    assertThat(send("GET /livez HTTP/1.0\r\nOrigin: http://null\r\n\r\n").get(0)).contains("403");
  }

  @Test
  void metricsHaveTheirTypesAndBuckets() throws IOException {
    forces.record(125_000);
    forces.record(125_001);
    forces.record(60_000_000_000L);

    assertThat(ask("GET", "/metrics", "Host: localhost"))
        .contains(
            "# TYPE raftkv_disk_force_seconds histogram",
            "raftkv_disk_force_seconds_bucket{le=\"1.25E-4\"} 1",
            "raftkv_disk_force_seconds_bucket{le=\"2.5E-4\"} 2",
            "raftkv_disk_force_seconds_bucket{le=\"16.384\"} 2",
            "raftkv_disk_force_seconds_bucket{le=\"+Inf\"} 3",
            "raftkv_disk_force_seconds_sum 60.000250001",
            "raftkv_disk_force_seconds_count 3",
            "raftkv_healthy{condition=\"starting\"} 0",
            "raftkv_cluster_health{state=\"unknown\"} 1",
            "raftkv_disk_free_bytes 9");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "GET /livez HTTP/1.1\r\n",
        "GET /livez HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n"
      })
  void unfinishedRequestsDoNotKeepOthersOut(String sent) throws IOException {
    List<Socket> silent = new ArrayList<>();
    try {
      for (int i = 0; i < HttpPort.MAX_CONNECTIONS + 10; i++) {
        silent.add(new Socket(InetAddress.getLoopbackAddress(), port.number()));
        silent.get(i).getOutputStream().write(sent.getBytes(StandardCharsets.US_ASCII));
      }
      assertThat(ask("GET", "/livez", "Host: localhost")).last().isEqualTo("ok");
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  @Test
  void theOldestConnectionIsClosedBeyondTheDescriptorsOfThePort() throws IOException {
    assertThat(port.limitConnections(1_000)).isEqualTo(HttpPort.MAX_CONNECTIONS);
    assertThat(port.limitConnections(1)).isEqualTo(1);

    try (Socket oldest = new Socket(InetAddress.getLoopbackAddress(), port.number())) {
      // Less than the time after which the port closes any connection.
      oldest.setSoTimeout(8_000);
      assertThat(ask("GET", "/livez", "Host: localhost")).last().isEqualTo("ok");
      assertThat(oldest.getInputStream().read()).isEqualTo(-1);
    }
  }

  private List<String> ask(String method, String path, String... headers) throws IOException {
    String head = method + " " + path + " HTTP/1.1\r\nConnection: close\r\n";
    return send(head + String.join("\r\n", headers) + "\r\n\r\n");
  }

  private List<String> send(String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port.number())) {
      socket.setSoTimeout(10_000);
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8))
          .lines()
          .collect(Collectors.toList());
    }
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.e2e.cluster.Waiting;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.ExternalCa;
import raftkv.tls.ExternalCa.Issued;
import raftkv.tls.ExternalCa.Usage;
import raftkv.tls.TestCertificates;
import raftkv.tls.TlsFiles;

/** Whole nodes with certificates from an external CA, from their options to their port. */
@Timeout(120)
@Tag("long")
final class ExternalCaClusterTest {
  private static final ExternalCa CA = ExternalCa.root("root").intermediate("intermediate");
  private static final String OPERATORS_ONLY = "/v3/maintenance/defragment";
  private static final String PUT = "/v3/kv/put";

  @TempDir Path directory;
  private KvCluster cluster;

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void commonNamesDecideWhoMayDoWhat() throws Exception {
    Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
    cluster = Internals.clusterIn(directory, 2).build();
    for (int id = 1; id <= 2; id++) {
      start(
          id,
          "--cluster-secret-file=" + secret,
          "--tls-operators=admin",
          "--tls-allowed-names=web");
    }

    // One of the two forwards the write.
    for (int id = 1; id <= 2; id++) {
      int node = id;
      Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> post(node, "web", PUT) == 200);
    }
    assertThat(post(1, "web", OPERATORS_ONLY)).isEqualTo(403);
    assertThat(post(1, "admin", OPERATORS_ONLY)).isEqualTo(200);
    assertThat(post(1, "stranger", PUT)).isEqualTo(403);
  }

  @Test
  void byDefaultEveryClientIsAnOperatorAndHttp1IsPreferred() throws Exception {
    cluster = Internals.clusterIn(directory, 1).build();
    start(1);

    assertThat(post(1, "healthcheck", OPERATORS_ONLY)).isEqualTo(200);
    try (SSLSocket socket = connect(1, CA.issue("CN=web", Usage.CLIENT))) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2", "http/1.1"});
      socket.setSSLParameters(parameters);
      socket.startHandshake();
      assertThat(socket.getApplicationProtocol()).isEqualTo("http/1.1");
    }
  }

  @Test
  void aClientThatConnectsOnlyBrieflyIsCountedIfItsCertificateExpiresSoon() throws Exception {
    cluster = Internals.clusterIn(directory, 1).build();
    start(1);
    Instant end = Instant.now().plus(Duration.ofDays(20));
    Issued expiring = CA.issue(ExternalCa.Template.leaf("CN=cron", Usage.CLIENT).until(end));

    try (RawHttp http = new RawHttp(connect(1, expiring))) {
      assertThat(http.post(OPERATORS_ONLY, "{}").status()).isEqualTo(200);
    }

    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .pollInterval(Duration.ofSeconds(1))
        .until(() -> metrics().contains("\nraftkv_client_certificates_expiring 1\n"));
  }

  /** The client resumes its TLS session, which the node then closes without an alert. */
  @Test
  @Tag("long")
  void aRenewalWithoutItsKeyIsNamedWhenTheOldCertificateExpires() throws IOException {
    cluster = Internals.clusterIn(directory, 1).build();
    start(1);
    Instant end = Instant.now().plusSeconds(8);
    TlsFiles files =
        CA.issue(ExternalCa.Template.leaf("CN=web", Usage.CLIENT).until(end))
            .write(directory.resolve("web"));
    TlsFiles next = CA.issue("CN=web", Usage.CLIENT).write(directory.resolve("next"));
    ClientConfig config =
        ClientConfig.of(List.of("127.0.0.1:" + cluster.port(1)))
            .withTimeout(Duration.ofSeconds(2))
            .withTls(TlsConfig.of(files.authorities(), files.certificate(), files.key()));

    try (KvClient client = KvClient.connect(config)) {
      Files.write(files.certificate(), Files.readAllBytes(next.certificate()));

      Waiting.eventually("a call names the cause")
          .untilAsserted(() ->
              assertThatThrownBy(() -> client.put("key", "value"))
                  .hasMessageContainingAll("expired", "a reload failed", "does not match"));
    }
  }

  @Test
  void aClientWhoseCertificateHasExpiredContinuesWithTheRenewedOne() throws IOException {
    cluster = Internals.clusterIn(directory, 1).build();
    start(1);
    Instant end = Instant.now().minusSeconds(60);
    Path own = directory.resolve("web");
    TlsFiles files =
        CA.issue(ExternalCa.Template.leaf("CN=web", Usage.CLIENT).until(end)).write(own);
    ClientConfig config =
        ClientConfig.of(List.of("127.0.0.1:" + cluster.port(1)))
            .withTimeout(Duration.ofSeconds(60))
            .withTls(TlsConfig.of(files.authorities(), files.certificate(), files.key()));

    try (KvClient client = KvClient.connect(config)) {
      Files.delete(files.key());
      CA.issue("CN=web", Usage.CLIENT).write(own);

      assertThat(client.put("key", "value").version()).isEqualTo(1);
    }
  }

  private String metrics() throws IOException {
    try (RawHttp http = new RawHttp(connect(1, CA.issue("CN=prometheus", Usage.CLIENT)))) {
      return http.get("/metrics").body();
    }
  }

  @Test
  void plaintextClientGetsATlsAlert() throws Exception {
    cluster = Internals.clusterIn(directory, 1).build();
    start(1);

    assertThat(responseTo("GET /version HTTP/1.1\r\n\r\n")).startsWith("\u0015\u0003");
  }

  @Test
  void tlsClientOfAPlaintextPortGetsAResponseAtOnce() throws Exception {
    cluster = Internals.clusterIn(directory, 1).start();

    assertThat(responseTo("\u0016\u0003\u0001\u0002\u0000")).startsWith("HTTP/1.1 400");
  }

  @Test
  void contradictingOptionsEndTheStart() {
    cluster = Internals.clusterIn(directory, 1).build();
    Path own = TestCertificates.directory().resolve("node1");
    TlsFiles withUri =
        new TlsFiles(own.resolve("tls.crt"), own.resolve("tls.key"), own.resolve("ca.crt"));

    assertThatThrownBy(() -> start(1, "--advertise=kv1")).hasMessageContaining("node's host kv1");
    assertThatThrownBy(() -> start(1, "--cluster-secret-file=" + directory.resolve("none")))
        .isInstanceOf(StartFailure.class)
        .hasMessageContaining("none does not exist");
    assertThatThrownBy(() -> start(1, "--cluster-secret-optional"))
        .hasMessageContaining("needs --cluster-secret-file");
    assertThatThrownBy(() -> start(1, "--tls-allowed-names=a", "--tls-client-auth=no"))
        .hasMessageContaining("needs --tls-client-auth yes");
    assertThatThrownBy(() -> start(1, "--tls-allowed-names=")).hasMessageContaining("empty name");
    assertThatThrownBy(() -> cluster.startNode(1, "--tls-operators=a"))
        .hasMessageContaining("need --tls-cert");
    assertThatThrownBy(() -> start(1, withUri, "--tls-operators=a"))
        .hasMessageContaining("do not apply to raftkv://");
    assertThat(directory.resolve("node1")).doesNotExist();
  }

  private void start(int id, String... more) {
    Issued own = CA.issue("CN=kv" + id, Usage.BOTH, "ip:127.0.0.1");
    start(id, own.write(directory.resolve("certs" + id)), more);
  }

  private void start(int id, TlsFiles files, String... more) {
    List<String> options = new ArrayList<>(List.of(more));
    options.add("--tls-cert=" + files.certificate());
    options.add("--tls-key=" + files.key());
    options.add("--tls-ca=" + files.authorities());
    cluster.startNode(id, options.toArray(new String[0]));
  }

  private int post(int node, String name, String path) throws IOException {
    try (RawHttp http = new RawHttp(connect(node, CA.issue("CN=" + name, Usage.CLIENT)))) {
      return http.post(path, "{\"key\":\"YQ==\"}").status();
    }
  }

  private SSLSocket connect(int node, Issued client) throws IOException {
    JdkSslContext context =
        (JdkSslContext)
            SslContextBuilder.forClient()
                .sslProvider(SslProvider.JDK)
                .trustManager(client.root())
                .keyManager(client.asNode().keys())
                .build();
    return (SSLSocket)
        context
            .context()
            .getSocketFactory()
            .createSocket(InetAddress.getLoopbackAddress(), cluster.port(node));
  }

  private String responseTo(String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), cluster.port(1))) {
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
    }
  }
}

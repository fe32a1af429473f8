package raftkv.monitoring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.server.runtime.RequestThreads;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TestCertificates;

/** Who may read what on a port for monitoring that uses TLS. */
class SecuredPortTest {
  private final NodeCertificate one = TestCertificates.ofNode("node1", 1);
  private HttpPort port;

  @BeforeEach
  void open() throws IOException {
    port =
        HttpPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Set.of(),
            () -> 0,
            RequestThreads.of("http-test", 4),
            new MonitoringPages(StatusFixture.LOCAL, StatusFixture.metrics(9)),
            one);
  }

  @AfterEach
  void close() {
    port.close();
  }

  @Test
  void monitorsNeedNoCertificate() throws Exception {
    for (String path : Set.of("/livez", "/version", "/metrics")) {
      assertThat(status(stranger(one), path)).isEqualTo(200);
    }
    assertThat(status(stranger(one), "/readyz")).isEqualTo(503);
  }

  @Test
  void statusPageNeedsOne() throws Exception {
    assertThat(status(stranger(one), "/")).isEqualTo(403);
    // Allowed, but the node is still starting.
    assertThat(status(TestCertificates.ofNode("node2", 2).context(), "/")).isEqualTo(503);
  }

  @Test
  void certificateOfAnotherAuthorityIsRefused() throws Exception {
    SSLContext rogue = SSLContext.getInstance("TLS");
    rogue.init(
        new KeyManager[] {TestCertificates.ofNode("rogue/node2", 2).keys()},
        new TrustManager[] {one.callers()},
        null);

    assertThatThrownBy(() -> status(rogue, "/")).isInstanceOf(IOException.class);
  }

  @Test
  void renewedCertificateIsShown() throws Exception {
    NodeCertificate other = TestCertificates.ofNode("rogue/node2", 2);
    assertThatThrownBy(() -> status(stranger(other), "/livez")).isInstanceOf(SSLException.class);

    port.renew(other);

    assertThat(status(stranger(other), "/livez")).isEqualTo(200);
  }

  @Test
  @Tag("long")
  void resumedSessionOfAnExpiredCertificateGetsNoStatusPage() throws Exception {
    assertThat(status(one.context(), "/")).isEqualTo(503);
    NodeCertificate expiring = TestCertificates.expiringIn(12);
    SSLContext sessions = expiring.context();
    assertThat(status(sessions, "/")).isEqualTo(503);

    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> Instant.now().isAfter(expiring.end().plusMillis(1)));

    assertThat(status(sessions, "/")).isEqualTo(403);
  }

  /** Somebody without a certificate, who trusts the same authority as this node. */
  private static SSLContext stranger(NodeCertificate node) throws GeneralSecurityException {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, new TrustManager[] {node.callers()}, null);
    return context;
  }

  private int status(SSLContext context, String path) throws IOException, InterruptedException {
    HttpClient client = HttpClient.newBuilder().sslContext(context).build();
    URI address = URI.create("https://localhost:" + port.number() + path);
    return client
        .send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }
}

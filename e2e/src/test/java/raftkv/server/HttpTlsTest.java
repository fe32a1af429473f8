package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.NodeCertificate;
import raftkv.tls.TestCertificates;

/** JSON over TLS: the choice of protocol, and the same certificate rules as for gRPC. */
@Timeout(120)
class HttpTlsTest {

  private static final NodeCertificate NODE = TestCertificates.ofNode("node1", 1);
  private static final String OPERATORS_ONLY = "/v1/cluster/diagnose";

  @TempDir Path directory;
  private KvCluster cluster;

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void certificateDecidesWhatACallerMayDo() throws Exception {
    start("--tls-prefer", "http1");

    assertThat(negotiated("h2", "http/1.1")).isEqualTo("http/1.1");
    assertThat(negotiated("h2")).isEqualTo("h2");
    assertThat(status("client-web", "/v1/cluster/status")).isEqualTo(200);
    assertThat(status("client-web", OPERATORS_ONLY)).isEqualTo(403);
    assertThat(status("client-web", "/v3/maintenance/snapshot")).isEqualTo(403);
    assertThat(status("operator-alice", OPERATORS_ONLY)).isEqualTo(200);
    assertThatThrownBy(() -> status(null, "/version")).isInstanceOf(IOException.class);
    assertThatThrownBy(() -> status("rogue/node2", "/version")).isInstanceOf(IOException.class);
    assertThatThrownBy(this::plainStatus).isInstanceOf(IOException.class);
  }

  @Test
  void callerWithoutCertificateNeverActsAsTheNode() throws Exception {
    start("--tls-client-auth", "no", "--tls-optional", "yes");

    assertThat(negotiated("http/1.1", "h2")).isEqualTo("h2");
    assertThat(negotiated("http/1.1")).isEqualTo("http/1.1");
    assertThat(status(null, "/v1/cluster/status")).isEqualTo(200);
    assertThat(status(null, OPERATORS_ONLY)).isEqualTo(403);
    assertThat(plainStatus()).isEqualTo(200);
  }

  private void start(String... more) {
    Path own = TestCertificates.directory().resolve("node1");
    List<String> options = new ArrayList<>(List.of(more));
    options.add("--tls-cert=" + own.resolve("tls.crt"));
    options.add("--tls-key=" + own.resolve("tls.key"));
    options.add("--tls-ca=" + own.resolve("ca.crt"));
    cluster = Internals.clusterIn(directory, 1).build();
    cluster.startNode(1, options.toArray(new String[0]));
    cluster.awaitReady();
  }

  private int plainStatus() throws IOException {
    try (RawHttp http = new RawHttp(cluster.port(1))) {
      return http.get("/version").status();
    }
  }

  private int status(@Nullable String holder, String path) throws Exception {
    try (RawHttp http = new RawHttp(connect(holder))) {
      return http.post(path, "").status();
    }
  }

  private String negotiated(String... offered) throws Exception {
    try (SSLSocket socket = connect("client-web")) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(offered);
      socket.setSSLParameters(parameters);
      socket.startHandshake();
      return socket.getApplicationProtocol();
    }
  }

  private SSLSocket connect(@Nullable String holder) throws IOException {
    SslContextBuilder builder =
        SslContextBuilder.forClient().sslProvider(SslProvider.JDK).trustManager(NODE.authorities());
    if (holder != null) {
      Path own = TestCertificates.directory().resolve(holder);
      builder.keyManager(own.resolve("tls.crt").toFile(), own.resolve("tls.key").toFile());
    }
    SSLContext context = ((JdkSslContext) builder.build()).context();
    return (SSLSocket)
        context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), cluster.port(1));
  }
}

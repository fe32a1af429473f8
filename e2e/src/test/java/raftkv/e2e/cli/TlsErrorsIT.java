package raftkv.e2e.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvException;
import raftkv.client.ReadMode;
import raftkv.client.TlsConfig;
import raftkv.client.TlsProblem;
import raftkv.e2e.cluster.ClosedPort;
import raftkv.e2e.cluster.Cluster;
import raftkv.pem.Pem;
import raftkv.pem.PemException;

/** Clients accept the files of an existing PKI, and name the cause of each TLS failure. */
@Tag("long")
@Timeout(120)
class TlsErrorsIT {
  /** Long enough for a handshake on a busy machine. */
  private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(10);

  @TempDir static Path directory;
  private static Cluster secured;
  private static Cluster plain;
  private static ClosedPort closed;

  @BeforeAll
  static void start() throws IOException, PemException {
    closed = new ClosedPort();
    OpenSsl openssl = new OpenSsl(directory);
    assumeTrue(openssl.isInstalled(), "needs openssl");
    makeFiles(openssl);
    List<String> files =
        List.of(
            "--tls-ca=" + file("ca.crt"),
            "--tls-cert=" + file("node.crt"),
            "--tls-key=" + file("node.key"));
    secured = Cluster.of(1, Files.createDirectory(file("secured")), files);
    secured.useTls(TlsConfig.of(file("ca.crt"), file("sec1.crt"), file("sec1.key")));
    secured.node(1).install(null, "--advertise", secured.node(1).endpoint());
    secured.startAll();
    plain = Cluster.of(1, Files.createDirectory(file("plain")));
    plain.startAll();
    plain.awaitLeader();
    secured.awaitLeader();
    Instant expiry = expired().getNotAfter().toInstant().plusSeconds(1);
    await().until(() -> Instant.now().isAfter(expiry));
  }

  private static void makeFiles(OpenSsl openssl) {
    openssl.authority("ca");
    openssl.authority("other-ca");
    openssl.intermediate("sub-ca", "ca");
    List.of("node", "sec1", "expired", "foreign", "chained").forEach(openssl::ecKey);
    openssl.run("genrsa -traditional -out pkcs1.key 2048");
    openssl.issue("expired", "ca", 0);
    List.of("node", "sec1", "pkcs1").forEach(name -> openssl.issue(name, "ca", 2));
    openssl.issue("foreign", "other-ca", 2);
    openssl.issue("chained", "sub-ca", 2);
    openssl.assertSucceeds("cat chained.key chained.crt sub-ca.crt > all.pem");
    openssl.run("pkey -in sec1.key -out pkcs8.key");
    openssl.run("pkey -in sec1.key -aes128 -passout pass:secret -out encrypted.key");
  }

  @AfterAll
  static void stop() throws IOException {
    closed.close();
    for (Cluster cluster : new Cluster[] {secured, plain}) {
      if (cluster != null) {
        cluster.close();
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"sec1.crt,sec1.key", "sec1.crt,pkcs8.key", "pkcs1.crt,pkcs1.key", "all.pem,all.pem"})
  void existingFilesWork(String certificate, String key) {
    assertThat(presenting(certificate, key).run("put k v")).contains("stored");
  }

  @Test
  void tlsAgainstAPlaintextPort() {
    assertThat(admitted().with("KV_ENDPOINTS", plain.endpoints().get(0)).fail(3, "status"))
        .contains("the node does not use TLS", "omit the --tls options");
  }

  @Test
  void plaintextAgainstATlsPort() {
    assertThat(CliSession.at(secured.endpoints()).fail(3, "status"))
        .contains("the node requires TLS", "--tls-ca");
  }

  @Test
  void unknownCa() {
    assertThat(admitted().with("KV_TLS_CA", file("other-ca.crt")).fail(3, "status"))
        .contains("is from an unknown CA, 'CN=ca'", "--tls-ca");
  }

  /** Each file has the name and key of the node's CA. */
  @ParameterizedTest
  @CsvSource({
    "0, basicConstraints=CA:true, expired at 2",
    "2, extendedKeyUsage=clientAuth, lacks the extended key usage serverAuth",
    "2, nameConstraints=permitted;DNS:a.test, has name constraints that do not allow localhost"
  })
  void restrictedCa(int days, String extension, String reason) throws IOException, PemException {
    Files.writeString(file("restricted.ext"), "basicConstraints=CA:true\n" + extension);
    new OpenSsl(directory)
        .run(
            "x509 -in ca.crt -key ca.key -extfile restricted.ext -out restricted.crt -days "
                + days);
    Instant end = Pem.read(file("restricted.crt")).certificates().get(0).getNotAfter().toInstant();
    await().until(() -> days > 0 || Instant.now().isAfter(end));

    assertThat(admitted().with("KV_TLS_CA", file("restricted.crt")).fail(3, "status"))
        .contains("the CA certificate 'CN=ca' " + reason);
  }

  @Test
  void wrongHostName() {
    String byAddress = "127.0.0.1:" + secured.node(1).port();

    assertThat(admitted().with("KV_ENDPOINTS", byAddress).fail(3, "status"))
        .contains("is not valid for '127.0.0.1', only for localhost", "--tls-server-name");
  }

  @Test
  void serverNameReplacesTheHost() {
    String byAddress = "127.0.0.1:" + secured.node(1).port();

    admitted().with("KV_ENDPOINTS", byAddress).run("status --tls-server-name localhost");
    assertThat(admitted().with("KV_TLS_SERVER_NAME", "other").fail(3, "status"))
        .contains("is not valid for 'other', only for localhost");
  }

  /** A real node does not start with an expired certificate. */
  @Test
  void expiredServerCertificate() throws IOException, PemException {
    SslContextBuilder tls =
        SslContextBuilder.forServer(Pem.read(file("expired.key")).privateKey(), expired());
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress("localhost", 0))
            .sslContext(GrpcSslContexts.configure(tls, SslProvider.JDK).build())
            .build()
            .start();
    try {
      assertThat(admitted().with("KV_ENDPOINTS", server.getPort()).fail(3, "status"))
          .contains("the node's certificate 'CN=expired' expired at 2", "renew the node's");
    } finally {
      server.shutdownNow();
    }
  }

  @Test
  void expiredClientCertificate() {
    assertThat(presenting("expired.crt", "expired.key").fail(3, "status"))
        .contains("the client certificate 'CN=expired' expired at 2", "--tls-cert");
  }

  @Test
  void missingClientCertificate() {
    assertThat(trusting().fail(3, "status"))
        .contains("the node requires a client certificate", "--tls-cert and --tls-key");
  }

  @Test
  void rejectedClientCertificate() {
    assertThat(presenting("foreign.crt", "foreign.key").fail(3, "status"))
        .contains("rejected the client certificate 'CN=foreign', issued by 'CN=other-ca'");
  }

  @Test
  void keyOfAnotherCertificate() {
    assertThat(presenting("sec1.crt", "foreign.key").fail(2, "status"))
        .contains("foreign.key does not match the certificate in");
  }

  @Test
  void encryptedKey() {
    assertThat(presenting("sec1.crt", "encrypted.key").fail(2, "status"))
        .contains("has an encrypted private key", "openssl pkey");
  }

  /** The commands run at the same time, because they retry the closed ports until the timeout. */
  @Test
  void closedPortsOfOtherNodesDoNotHideTheCause() {
    // The first handshake of the process is slow.
    trusting().fail(3, "status");
    CliSession cli =
        trusting()
            .with("KV_ENDPOINTS", String.join(",", betweenClosedPorts()))
            .with("KV_PASSWORD", "pw")
            .with("KV_TIMEOUT", RETRY_TIMEOUT.toSeconds() + "s");
    Map<String, CompletableFuture<String>> errors = new LinkedHashMap<>();
    for (String command :
        List.of("put k v", "watch", "get k --user me", "members", "hash", "snapshot", "upgrade")) {
      errors.put(
          command,
          CompletableFuture.supplyAsync(
              () -> cli.fail(3, command), task -> new Thread(task, command).start()));
    }
    errors.forEach((command, error) ->
        assertThat(error.join()).as(command).contains("the node requires a client certificate"));
  }

  @Test
  void pipelinedRequestReportsTheProblem() {
    ClientConfig config = ClientConfig.of(betweenClosedPorts()).withTimeout(RETRY_TIMEOUT);
    try (KvClient client = KvClient.connect(config)) {
      Throwable failure = client.async().get("k", ReadMode.STALE).handle((r, e) -> e).join();

      assertThat(((KvException) failure).tlsProblem()).isEqualTo(TlsProblem.SERVER_REQUIRES_TLS);
    }
  }

  private static List<String> betweenClosedPorts() {
    return List.of(closed.endpoint(), secured.endpoints().get(0), closed.endpoint());
  }

  private static CliSession trusting() {
    return CliSession.at(secured.endpoints()).with("KV_TLS_CA", file("ca.crt"));
  }

  private static CliSession presenting(String certificate, String key) {
    return trusting().with("KV_TLS_CERT", file(certificate)).with("KV_TLS_KEY", file(key));
  }

  private static CliSession admitted() {
    return presenting("sec1.crt", "sec1.key");
  }

  private static X509Certificate expired() throws PemException {
    return Pem.read(file("expired.crt")).certificates().get(0);
  }

  private static Path file(String name) {
    return directory.resolve(name);
  }
}

package raftkv.server;

import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.JdkSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLSocketFactory;
import org.awaitility.Awaitility;
import org.springframework.security.crypto.bcrypt.BCrypt;
import raftkv.proto.etcd.AuthenticateResponse;
import raftkv.testing.Internals;
import raftkv.testing.KvCluster;
import raftkv.tls.TestCertificates;

/**
 * One node that accepts connections with and without TLS, and its users. The role {@code readers}
 * may read the prefix {@code a/}, and {@code writers} may write it.
 */
final class NodeWithUsers implements AutoCloseable {
  static final String DENIED = "PERMISSION_DENIED etcdserver: permission denied";
  static final String INVALID_TOKEN = "UNAUTHENTICATED etcdserver: invalid auth token";
  static final String NO_CREDENTIALS = "INVALID_ARGUMENT etcdserver: user name is empty";
  static final String PREFIX = "'key':'<a/>','range_end':'<a0>'";

  final AtomicLong wallMillis = new AtomicLong(Internals.WALL_MILLIS);
  final KvCluster cluster;
  final Path dataDirectory;
  final ApiClient anonymous;

  /** A named operator, who needs no login. */
  final ApiClient operator;

  private final List<ManagedChannel> channels = new ArrayList<>();
  private final int port;

  /** Starts the node, with authentication still off. */
  NodeWithUsers(Path directory) throws IOException {
    cluster = Internals.clusterIn(directory, 1, wallMillis::get).build();
    dataDirectory = directory.resolve("node1");
    port = cluster.port(1);
    start();
    cluster.awaitReady();
    anonymous = withoutCertificate();
    operator = withCertificate("operator-alice");
    addRole("readers", "READ");
    addRole("writers", "WRITE");
    addUser(operator, "root", "root");
  }

  void start(String... more) {
    Path own = TestCertificates.directory().resolve("node1");
    List<String> options = new ArrayList<>(List.of(more));
    options.add("--tls-optional=yes");
    options.add("--tls-cert=" + own.resolve("tls.crt"));
    options.add("--tls-key=" + own.resolve("tls.key"));
    options.add("--tls-ca=" + own.resolve("ca.crt"));
    cluster.startNode(1, options.toArray(new String[0]));
  }

  void restart(String... options) {
    cluster.stop(1);
    start(options);
    for (ApiClient client : List.of(operator, anonymous)) {
      awaitServing(client);
    }
  }

  static void awaitServing(ApiClient client) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          ((ManagedChannel) client.channel()).resetConnectBackoff();
          return client.error("Cluster/MemberList", "{'linearizable':true}").isEmpty();
        });
  }

  ApiClient withoutCertificate() {
    ManagedChannel plain = NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build();
    channels.add(plain);
    return new ApiClient(plain, () -> new RawHttp(port), "");
  }

  ApiClient withCertificate(String holder) throws IOException {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .sslContext(GrpcSslContexts.configure(tls(holder), SslProvider.JDK).build())
            .build();
    channels.add(channel);
    SSLSocketFactory sockets = ((JdkSslContext) tls(holder).build()).context().getSocketFactory();
    return new ApiClient(
        channel,
        () -> {
          var socket = sockets.createSocket(InetAddress.getLoopbackAddress(), port);
          socket.setTcpNoDelay(true);
          return new RawHttp(socket);
        },
        "");
  }

  private static SslContextBuilder tls(String holder) {
    Path own = TestCertificates.directory().resolve(holder);
    return SslContextBuilder.forClient()
        .sslProvider(SslProvider.JDK)
        .trustManager(own.resolve("ca.crt").toFile())
        .keyManager(own.resolve("tls.crt").toFile(), own.resolve("tls.key").toFile());
  }

  void addRole(String name, String access) {
    operator.ok("Auth/RoleAdd", "{'name':'%s'}".formatted(name));
    operator.ok(
        "Auth/RoleGrantPermission",
        "{'name':'%s','perm':{'permType':'%s',%s}}".formatted(name, access, PREFIX));
  }

  /** Adds a user whose password is cheap to check. */
  static void addUser(ApiClient admin, String name, String... roles) {
    String hash = BCrypt.hashpw("secret of " + name, BCrypt.gensalt(4));
    admin.ok("Auth/UserAdd", "{'name':'%s','hashedPassword':'<%s>'}".formatted(name, hash));
    for (String role : roles) {
      admin.ok("Auth/UserGrantRole", "{'user':'%s','role':'%s'}".formatted(name, role));
    }
  }

  /** Adds a user and logs in. */
  ApiClient newUser(String name, String... roles) {
    addUser(operator, name, roles);
    return logIn(name);
  }

  void enable() {
    operator.ok("Auth/AuthEnable", "{}");
  }

  ApiClient logIn(String name) {
    return logIn(anonymous, name, "secret of " + name);
  }

  static ApiClient logIn(ApiClient client, String name, String password) {
    var response = client.ok("Auth/Authenticate", login(name, password));
    return client.withToken(((AuthenticateResponse) response).getToken());
  }

  static String login(String name, String password) {
    return "{'name':'%s','password':'%s'}".formatted(name, password);
  }

  @Override
  public void close() {
    channels.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }
}

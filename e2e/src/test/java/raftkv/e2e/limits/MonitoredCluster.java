package raftkv.e2e.limits;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.function.Executable;
import raftkv.bench.pressure.Api;
import raftkv.bench.pressure.Connection;
import raftkv.bench.pressure.KeyRange;
import raftkv.client.KvClient;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.proto.kv.v1.AdjustableLimits;
import raftkv.server.RawHttp;

/**
 * Three nodes, with a {@link SmallClient} for each API on the leader and on a follower. A test
 * fails if a node exits, the term changes, or one of those clients is not served.
 *
 * <p>The tests of a class share the nodes, so leaks add up. After a failure, the next test gets new
 * nodes, and the logs of the old ones stay in {@code target}.
 *
 * <p>The election timeout is one second, as in etcd, because four new JVMs on two cores delay each
 * other by more than the default 150 ms. {@code -Dlimits.strict=true} uses the default, and the
 * compilers of production.
 */
final class MonitoredCluster implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {
  /** The keys that are deleted after each test. One delete accepts up to 131,072. */
  static final KeyRange DATA = KeyRange.prefix("data/");

  private static final boolean STRICT = Boolean.getBoolean("limits.strict");
  private static final List<String> OPTIONS = STRICT ? List.of() : Cluster.PATIENT_ELECTIONS;

  private static final String ROOT_PASSWORD = "secret";

  private final AdjustableLimits limits;
  private final boolean hasUsers;
  private final Map<String, String> environment;
  private final List<Connection> connections = new ArrayList<>();
  private final List<RawHttp> sockets = new CopyOnWriteArrayList<>();
  private final List<SmallClient> bystanders = new ArrayList<>();
  private @Nullable Cluster cluster;
  private int leaderId;
  private long term;

  /** Root's token; empty while authentication is off. */
  private String token = "";

  private MonitoredCluster(String heap, String direct, long historyBytes, boolean hasUsers) {
    this.hasUsers = hasUsers;
    limits = AdjustableLimits.newBuilder().setMaxHistoryBytes(historyBytes).build();
    // Within the life of these nodes, the optimizing compiler pays off only for password hashes.
    String compiler = STRICT || hasUsers ? "" : "-XX:TieredStopAtLevel=1";
    String options = NodeProcess.javaOptionsOr(compiler);
    environment = Map.of("KV_HEAP", heap, "KV_DIRECT", direct, "KV_JAVA_OPTS", options);
  }

  /**
   * Nodes with 24 MiB of history, an outbound budget of 64 MiB, responses of up to 48 MiB, and
   * 6,144 streams per connection.
   */
  static MonitoredCluster withCappedMemory() {
    return new MonitoredCluster("384m", "128m", 24 << 20, false);
  }

  static MonitoredCluster withDefaultMemory() {
    return new MonitoredCluster("", "", 0, false);
  }

  /** Nodes with authentication. The bystanders and {@link #connect} act as root. */
  static MonitoredCluster withUsers() {
    return new MonitoredCluster("384m", "128m", 0, true);
  }

  /** The HTTP header for a request by root. */
  String authorization() {
    return "Authorization: " + token;
  }

  List<NodeProcess> nodes() {
    return requireNonNull(cluster).nodes();
  }

  NodeProcess leader() {
    return nodes().get(leaderId - 1);
  }

  NodeProcess follower() {
    return nodes().get(leaderId % nodes().size());
  }

  /** Opens a connection to the leader, which is closed after the test. */
  Connection connect(Api api) {
    return connect(api, leader());
  }

  /** Opens a connection, which is closed after the test. */
  Connection connect(Api api, NodeProcess node) {
    Connection connection = api.connect(node.endpoint(), token);
    connections.add(connection);
    return connection;
  }

  /** Opens an HTTP connection, which is closed after the test. Thread-safe. */
  RawHttp connectHttp(NodeProcess node) throws IOException {
    RawHttp socket = new RawHttp(node.endpoint());
    sockets.add(socket);
    return socket;
  }

  /** Adds a bystander that shares a connection with the test's load. */
  void addBystander(Connection connection) {
    bystanders.add(new SmallClient("bystander-on-same-connection", connection));
  }

  @Override
  public void beforeEach(ExtensionContext test) throws IOException {
    if (cluster == null) {
      start();
    }
    leaderId = requireNonNull(cluster).awaitHealthy().id();
    term = termOf(leader());
    for (Api api : Api.values()) {
      bystanders.add(new SmallClient("bystander-on-leader-" + api, connect(api)));
      bystanders.add(new SmallClient("bystander-on-follower-" + api, connect(api, follower())));
    }
  }

  private void start() throws IOException {
    Path directory = Files.createTempDirectory(Installation.home().resolve("e2e/target"), "limits");
    List<String> options = new ArrayList<>(OPTIONS);
    if (hasUsers) {
      Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(2));
      options.addAll(List.of("--cluster-secret-file", secret.toString()));
    }
    token = "";
    cluster = Cluster.of(3, directory, options);
    nodes().forEach(node -> node.startWith(environment));
    cluster.awaitHealthy();
    try (KvClient operator = cluster.connect()) {
      operator.cluster().setLimits(limits).join();
    }
    if (hasUsers) {
      enableAuthentication(cluster);
    }
  }

  private void enableAuthentication(Cluster running) throws IOException {
    String root = "{\"name\":\"root\",\"password\":\"" + ROOT_PASSWORD + "\"}";
    RawHttp http = connectHttp(running.awaitLeader());
    succeed(http.post("/v3/auth/user/add", root));
    succeed(http.post("/v3/auth/user/grant", "{\"user\":\"root\",\"role\":\"root\"}"));
    succeed(http.post("/v3/auth/enable", ""));
    token = succeed(http.post("/v3/auth/authenticate", root)).json().get("token").getAsString();
    running.useRoot(ROOT_PASSWORD);
  }

  private static RawHttp.Response succeed(RawHttp.Response response) {
    assertThat(response.status()).as(response.body()).isEqualTo(200);
    return response;
  }

  @Override
  public void afterEach(ExtensionContext test) {
    boolean isReusable = false;
    try {
      List<Executable> checks = new ArrayList<>();
      checks.add(() -> connect(Api.KV).delete(DATA).join());
      bystanders.forEach(bystander -> checks.add(bystander::stopAndVerify));
      nodes().forEach(node -> checks.add(() -> assertUndisturbed(node)));
      assertAll("logs are in " + nodes().get(0).dataDirectory().getParent(), checks);
      isReusable = test.getExecutionException().isEmpty();
    } finally {
      bystanders.clear();
      connections.forEach(Connection::close);
      connections.clear();
      sockets.forEach(RawHttp::close);
      sockets.clear();
      if (!isReusable) {
        stop();
      }
    }
  }

  private void assertUndisturbed(NodeProcess node) {
    assertThat(node.isRunning())
        .withFailMessage(() -> node + " exited with code " + node.exitCode())
        .isTrue();
    assertThat(termOf(node)).as("term of %s", node).isEqualTo(term);
  }

  private long termOf(NodeProcess node) {
    Cluster running = requireNonNull(cluster);
    return running.awaitValue("the status of " + node, () -> running.status(node)).getTerm();
  }

  @Override
  public void afterAll(ExtensionContext tests) {
    stop();
  }

  private void stop() {
    if (cluster != null) {
      cluster.close();
      nodes().forEach(NodeProcess::wipe);
      cluster = null;
    }
  }
}

package raftkv.e2e.year;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.awaitility.core.ConditionFactory;
import raftkv.bench.machine.Launcher;
import raftkv.cli.CleanEnvironment;
import raftkv.client.AuthCalls;
import raftkv.client.KeyRange;
import raftkv.client.KvClient;
import raftkv.client.Permission;
import raftkv.client.TlsConfig;
import raftkv.e2e.cluster.Certificates;
import raftkv.e2e.cluster.Cluster;
import raftkv.e2e.cluster.Installation;
import raftkv.e2e.cluster.NodeProcess;
import raftkv.e2e.cluster.Program;
import raftkv.e2e.cluster.Waiting;

/**
 * Three nodes with TLS and users on moved {@link Clocks}, and the programs beside them. The nodes
 * know each other by names that only they can resolve, so clients cannot reach the peer network.
 */
final class Deployment implements AutoCloseable {
  static final String USER = "app";
  static final String PASSWORD = "for a year";
  static final String OPERATOR = "operator-alice";

  /** A dozen programs start at once, on a machine that may be busy. */
  static final Duration PATIENCE = Duration.ofMinutes(3);

  final Path directory;
  final Clocks clocks;
  final Certificates certificates;
  final Cluster cluster;
  private final List<Daemon> daemons = new ArrayList<>();

  Deployment(Path directory) throws IOException {
    this.directory = directory;
    clocks = new Clocks(directory);
    certificates = Certificates.in(directory);
    // A jump causes an election, and etcdctl gives up after three timeouts without a leader.
    List<String> options =
        new ArrayList<>(
            List.of("--election-timeout-min-ms=3000", "--election-timeout-max-ms=4000"));
    // Small enough for many checkpoints in the run.
    options.addAll(List.of("--snapshot-log-bytes=8MiB", "--retained-log-bytes=4MiB"));
    cluster = Cluster.of(3, directory, options);
  }

  static ConditionFactory eventually(String what) {
    return Waiting.eventually(what).atMost(PATIENCE);
  }

  void start() throws IOException {
    Files.writeString(
        hostsFile(), "127.0.0.1 localhost peer1.invalid peer2.invalid peer3.invalid\n");
    String peers =
        cluster.nodes().stream()
            .map(node -> node.id() + "=peer" + node.id() + ".invalid:" + node.port())
            .collect(Collectors.joining(","));
    for (NodeProcess node : cluster.nodes()) {
      node.usePeers(peers);
      start(node);
    }
    cluster.useTls(certificates.client(OPERATOR));
    awaitResponses();
    cluster.awaitHealthy();
    try (KvClient operator = cluster.connect(PATIENCE)) {
      createUsers(operator.auth());
    }
    cluster.useRoot(PASSWORD);
    cluster.useTls(TlsConfig.of(ca()));
  }

  private Path hostsFile() {
    return directory.resolve("hosts");
  }

  private void start(NodeProcess node, String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.addAll(List.of("--advertise=" + node.endpoint(), "--tls-client-auth=no"));
    all.add("--tls-prefer=http1");
    certificates.install(node, all.toArray(String[]::new));
    Map<String, String> environment = new HashMap<>(clocks.environment());
    environment.put("KV_HEAP", "128m");
    environment.put("KV_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djdk.net.hosts.file=" + hostsFile());
    node.startWith(environment);
  }

  private static void createUsers(AuthCalls auth) {
    auth.addUser("root", PASSWORD).join();
    auth.grantRole("root", "root").join();
    auth.addRole(USER).join();
    for (String prefix : List.of("year/", "/service/year/")) {
      Permission keys = Permission.of(Permission.Access.READWRITE, KeyRange.prefix(prefix));
      auth.grantPermission(USER, keys).join();
    }
    auth.addUser(USER, PASSWORD).join();
    auth.grantRole(USER, USER).join();
    auth.enable().join();
  }

  /** Stops a node with SIGTERM, starts it with these further options, and waits for it. */
  void restart(NodeProcess node, String... options) {
    node.terminate();
    assertThat(node.exitCode()).as("the exit code of %s", node).isZero();
    start(node, options);
    awaitResponses();
    cluster.awaitHealthy();
  }

  private void awaitResponses() {
    for (NodeProcess node : cluster.nodes()) {
      eventually(node + " responds").until(() -> cluster.status(node) != null);
    }
  }

  Path ca() {
    return certificates.of("authority").resolve("ca.crt");
  }

  /** The nodes' addresses for clients, separated by commas. */
  String endpoints() {
    return String.join(",", cluster.endpoints());
  }

  /** Starts a program, which runs until it or this deployment is closed. */
  Daemon launch(String name, Launcher launcher) throws IOException {
    Daemon daemon = new Daemon(launcher, directory.resolve(name + ".out"));
    daemons.add(daemon);
    return daemon;
  }

  /** {@code kv-cli} with the operator's certificate. */
  Launcher cli() {
    Path files = certificates.of(OPERATOR);
    return new Launcher(List.of(Installation.launcher("kv-cli").toString()))
        .withoutVariables(CleanEnvironment.SETTINGS_PREFIX)
        .with("--endpoints=" + endpoints(), "--tls-ca=" + ca())
        .with("--tls-cert=" + files.resolve("tls.crt"), "--tls-key=" + files.resolve("tls.key"))
        .environment(clocks.environment());
  }

  /** Runs a command that must succeed, on the moved clocks. Returns its output. */
  String run(List<String> command) {
    Program program = Program.run(directory, clocks.environment(), PATIENCE, command);
    assertThat(program.exitCode()).as(program.out() + program.err()).isZero();
    return program.out();
  }

  /** Makes an HTTP request, and returns the body of the response or curl's error. */
  String curl(String url, String... options) {
    List<String> command = new ArrayList<>(List.of("curl", "--disable", "-sS", "--noproxy", "*"));
    command.addAll(List.of("--max-time", "20", "--cacert", ca().toString(), url));
    command.addAll(List.of(options));
    Program curl = Program.run(directory, Map.of(), PATIENCE, command);
    return curl.out() + curl.err();
  }

  /** Ends the programs first, because Patroni needs the cluster to stop. */
  @Override
  public void close() throws IOException {
    daemons.forEach(Daemon::close);
    cluster.close();
    clocks.close();
  }
}

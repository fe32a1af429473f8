package raftkv.e2e.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import io.etcd.jetcd.Client;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import raftkv.client.KvClient;
import raftkv.client.Lock;
import raftkv.e2e.cli.CliSession;
import raftkv.e2e.clients.EtcdWatchers.Spec;
import raftkv.e2e.cluster.Program;

/** {@code kv-cli clients}, with real clients on one host. */
@Tag("long")
class ListClientsIT extends WatchFixture {
  private CliSession cli;

  @BeforeEach
  void startCluster() throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4));
    create(3, "--cluster-secret-file", secret.toString());
    start();
    cli = CliSession.at(cluster.endpoints());
  }

  private void awaitRow(String options, String pattern) {
    eventually(pattern)
        .untilAsserted(() -> assertThat(cli.run("clients" + options)).containsPattern(pattern));
  }

  private Etcdctl.Running runEtcdctl(String... arguments) {
    Etcdctl.Running running = etcdctl().start(arguments);
    closeLater(() -> signal("KILL", running));
    return running;
  }

  private void signal(String name, Etcdctl.Running process) {
    List<String> command = List.of("kill", "-" + name, Long.toString(process.pid()));
    Program.run(directory, Map.of(), PATIENCE, command);
  }

  private void post(String path, String json) throws Exception {
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      http.send(
          HttpRequest.newBuilder(URI.create("http://" + cluster.node(3).endpoint() + path))
              .header("User-Agent", "script/1 \"quoted\"")
              .POST(HttpRequest.BodyPublishers.ofString(json, UTF_8))
              .build(),
          HttpResponse.BodyHandlers.discarding());
    }
  }

  @Test
  void namesWhoWatchesWaitsRenewsAndIsRefused() throws Exception {
    jetcd(new Spec(cluster.node(2)), 3).awaitCreated();
    jetcd(new Spec(cluster.node(2)), 2).awaitCreated();
    runEtcdctl("watch", "--prefix", "app/");
    KvClient client = closeLater(cluster.connect());
    Lock held = closeLater(client.lock("job"));
    Client waiter = closeLater(JetcdClient.connect(List.of(cluster.node(1).endpoint())));
    long lease = client.leases().grant(Duration.ofMinutes(5)).join().leaseId();
    var _ = waiter.getLockClient().lock(JetcdClient.bytes("job"), lease);
    post("/v3/lease/keepalive", "{\"ID\":\"" + lease + "\"}");
    post("/v3/kv/put", "{secret");
    cluster
        .node(3)
        .awaitLog("MALFORMED_MESSAGE: cannot parse the request; method=HTTP", "script/1");
    post("/v3/kv/put", "{\"key\":\"aw==\",\"lease\":\"1\"}");

    awaitRow("", "\\n127.0.0.1 +grpc-java-\\S+ +3 +5 +1 +0 +0 +- +k\\*\\n");
    awaitRow("", "grpc-go/\\S+ +\\d +1 +0 +0 +0 +- +app/\\*\\n");
    awaitRow("", "kv-client/\\d\\S+ grpc-java-netty/\\S+ +\\d+ +1 +0 +[1-9].* job/");
    awaitRow("", "script/1 \\?quoted\\? +0 +0 +0 +1 +2 +LEASE_NOT_FOUND, \\d+ s ago");
    awaitRow(" --connections", "\\n2 +127.0.0.1:\\d+ .* s +3 .*\\n2 +127.0.0.1:\\d+ .* s +2 ");
    awaitRow(" --watching app/color", "rows: 1\\n(?s).*grpc-go/\\S+ +current +app/\\*");
    awaitRow(" --lease " + lease + " -o json", "\"node\":3,.*\"agent\":\"script/1");
    assertThat(held.isHeld()).isTrue();
    assertThat(cli.run("clients --lease 1")).contains("rows: 0");

    cluster.node(3).kill();
    assertThat(cli.fail(3, "clients")).contains("without the clients of");
  }

  @Test
  void aFrozenClientIsStalledAndOneThatHasEndedIsAbsent() {
    Etcdctl.Running watcher = runEtcdctl("watch", "k");
    awaitRow(" --watching k", "current");
    signal("STOP", watcher);

    put("x".repeat(1 << 20));
    awaitRow(" --watching k", "stalled");
    signal("CONT", watcher);
    awaitRow(" --watching k", "current");

    watcher.terminate();
    awaitRow(" --watching k", "rows: 0");
  }

  @Test
  void onlyRootLearnsTheUsersOfClients() {
    enableUsers();
    etcdctl().run("--user=root:root", "user", "add", "guest:guest");
    Spec app = new Spec(cluster.node(1));
    app.password = "password";
    jetcd(app, 1).awaitCreated();

    Program denied = cli.as("guest", "guest").attempt("clients");
    assertThat(denied.exitCode()).isEqualTo(cli.as("guest", "guest").attempt("top").exitCode());
    assertThat(denied.out()).isEmpty();
    assertThat(denied.err()).contains("permission denied");

    cli = cli.as("root", "root");
    awaitRow("", "\\napp@127.0.0.1 +\\S+ +1 +1 ");
    awaitRow("", "\\nguest@127.0.0.1 .* PERMISSION_DENIED");
  }
}

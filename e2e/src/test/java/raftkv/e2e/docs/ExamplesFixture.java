package raftkv.e2e.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.KvEntry;

/**
 * Gives each test a shell of its own, and checks that it runs the blocks that are listed for it.
 */
abstract class ExamplesFixture {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path directory;

  final Addresses addresses = new Addresses();
  Shell shell;

  private final Set<String> used = new HashSet<>();
  private Manual manual;
  private @Nullable KvClient client;

  @RegisterExtension
  final AfterTestExecutionCallback coverageCheck =
      test -> {
        String name =
            test.getRequiredTestClass().getSimpleName()
                + "#"
                + test.getRequiredTestMethod().getName();
        if (test.getExecutionException().isEmpty()) {
          assertThat(used).as(Manual.COVERAGE).hasSameElementsAs(manual.coveredBy(name));
        }
      };

  @BeforeEach
  void open() throws IOException {
    manual = Manual.read();
    shell = new Shell(directory, addresses);
  }

  @AfterEach
  void close() throws IOException {
    if (shell != null) {
      shell.close();
    }
    if (client != null) {
      client.close();
    }
  }

  Block block(String id) {
    used.add(id);
    return manual.block(id);
  }

  /** A block that another test covers, for a run under other conditions. */
  Block again(String id) {
    return manual.block(id);
  }

  /** Runs the command for node 1 on three nodes, and waits until they serve. */
  List<Job> startThree(Block command) throws IOException {
    List<Job> nodes = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      nodes.add(shell.start(command.onNode(id)));
    }
    nodes.forEach(Job::awaitReady);
    return nodes;
  }

  /** Starts the installed etcd at the addresses of etcd1, and waits until it serves. */
  Job startEtcd() throws IOException {
    Job etcd =
        shell.start(
            """
            etcd --data-dir etcd --initial-cluster default=http://etcd1:2380 \\
              --listen-client-urls http://etcd1:2379 --advertise-client-urls http://etcd1:2379 \\
              --listen-peer-urls http://etcd1:2380 --initial-advertise-peer-urls http://etcd1:2380
            """);
    etcd.awaitOutput("serving client traffic");
    return etcd;
  }

  ClientConfig config() {
    return ClientConfig.of(addresses.founders()).withTimeout(Job.PATIENCE);
  }

  /** The test's own client, without TLS or credentials. */
  KvClient client() {
    if (client == null) {
      client = KvClient.connect(config());
    }
    return client;
  }

  @Nullable String valueOf(String key) {
    KvEntry entry = client().get(key).entry();
    return entry == null ? null : entry.value().toText();
  }

  /** Starts a watch, and waits until it prints a write of the key. */
  void expectEvent(Block command, String key) throws IOException {
    Job watch = shell.start(command);
    watch.awaitOutput("{\"result\":");
    client().put(key, "watched");
    watch.awaitOutput("\"value\":\"watched\"");
    watch.kill();
  }

  /** Sends the request of grpcurl's watch with curl. */
  void expectEventWithCurl(Block grpcurl) throws IOException {
    Block overHttp = grpcurl.with("9001 kv.v1.KvService/Watch", "9001/v1/watch");
    expectEvent(overHttp.with("$ grpcurl -plaintext", "curl -N"), "job/1");
  }

  /** Compiles a Java example that uses the test's client. */
  Snippet java(Block example) throws IOException, ReflectiveOperationException {
    Snippet snippet = Snippet.compile(addresses.confine(example), directory);
    snippet.client = client();
    snippet.config = config();
    return snippet;
  }
}

package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import raftkv.errors.Outcome;
import raftkv.net.NodeMemory;
import raftkv.net.TestPorts;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.FormatLevel;
import raftkv.ports.Written;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;
import raftkv.storage.wal.WalConfig;

/**
 * Servers in this process, with real sockets and files. Election timeouts outlast the pauses of a
 * busy machine. Failover stays fast, because a broken link starts an election at once.
 */
final class LocalCluster implements AutoCloseable {
  final BlockingQueue<NodeFailure> failures = new LinkedBlockingQueue<>();
  final List<Integer> ports;

  /** The clock of tokens and the audit log. It stands still unless a test moves it. */
  final AtomicLong wallMillis = new AtomicLong(1_800_000_000_000L);

  private final Path directory;
  private final TreeMap<Integer, Server> running = new TreeMap<>();
  private final TreeMap<Integer, ReflectionClient> clients = new TreeMap<>();
  private long seed = 1;
  private boolean listsPeers = true;

  LocalCluster(Path directory, int size) {
    this.directory = directory;
    this.ports = Stream.generate(TestPorts::next).limit(size).sorted().toList();
  }

  /** Leaves out --peers, for clusters that grow by --join. */
  LocalCluster withoutPeers() {
    listsPeers = false;
    return this;
  }

  /** Starts all nodes, and waits until each of them serves. */
  LocalCluster start() {
    for (int id = 1; id <= ports.size(); id++) {
      start(id);
    }
    awaitServing();
    return this;
  }

  /** Waits until each running node serves. */
  void awaitServing() {
    Awaitility.await("all nodes serve")
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(60))
        .until(() -> running.keySet().stream().allMatch(this::isServing));
  }

  /** Starts one node, in its own directory. */
  void start(int id, String... options) {
    running.put(id, Server.start(config(id, options), dependencies(), () -> {}));
  }

  ServerConfig config(int id, String... options) {
    List<String> arguments = new ArrayList<>();
    arguments.addAll(List.of("--id", "" + id, "--port", "" + ports.get(id - 1)));
    if (listsPeers && ports.size() > 1) {
      arguments.add("--peers");
      arguments.add(String.join(",", ports.stream().map(String::valueOf).toList()));
    }
    arguments.addAll(List.of("--data-dir", directory.resolve("node" + id).toString()));
    arguments.addAll(List.of("--election-timeout-min-ms", "2000"));
    arguments.addAll(List.of("--election-timeout-max-ms", "3500", "--heartbeat-ms", "100"));
    arguments.addAll(List.of(options));
    OptionParser.Request request =
        OptionParser.parse(arguments.toArray(new String[0]), Map.of(), "test");
    return ((OptionParser.Serve) request).config();
  }

  Server.Dependencies dependencies() {
    return new Server.Dependencies(
        "test",
        seed++,
        failures::add,
        wallMillis::get,
        NodeMemory.ofThisProcess(),
        WalConfig.DEFAULT);
  }

  /** Raises the state to level 2, as a leader does once all members know it. */
  void raise() {
    assertThat(write(new RaiseLevel(FormatLevel.NEWEST.number(), ModelLimits.withHistory(1 << 24))))
        .matches(Outcome::isDone);
  }

  Outcome<Written> write(KvCommand command) {
    CompletableFuture<Outcome<Written>> written = new CompletableFuture<>();
    Requests requests = running.firstEntry().getValue().requests();
    WriteRequest request =
        new WriteRequest(
            CommandCodec.encode(command),
            false,
            WriteRequest.Routing.ANY,
            requests.nowNanos() + RequestDeadline.MAX_NANOS);
    // The status arrives on the loop, where requests have to be made.
    requests.status(status -> requests.write(request, written::complete));
    return written.join();
  }

  private boolean isServing(int id) {
    CompletableFuture<Boolean> serving = new CompletableFuture<>();
    requests(id).status(status -> serving.complete(status.isServing()));
    return serving.join();
  }

  Requests requests(int id) {
    return running.get(id).requests();
  }

  /** Stops one node normally. Its next client has no old connection and no reconnect backoff. */
  void stop(int id) {
    ReflectionClient client = clients.remove(id);
    if (client != null) {
      client.close();
    }
    Server server = running.remove(id);
    if (server != null) {
      server.stop();
    }
  }

  /** A channel to that node only. */
  ReflectionClient client(int id) {
    return clients.computeIfAbsent(id, node -> new ReflectionClient(ports.get(node - 1)));
  }

  @Override
  public void close() {
    clients.values().forEach(ReflectionClient::close);
    List.copyOf(running.keySet()).forEach(this::stop);
  }
}

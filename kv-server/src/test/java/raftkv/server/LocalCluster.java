package raftkv.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import raftkv.node.contract.NodeFailure;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Outcome;
import raftkv.ports.Written;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;
import raftkv.state.model.ModelLimits;
import raftkv.state.model.RaiseLevel;

/**
 * Servers in this process, with real sockets and files. Timeouts are longer than the defaults, so
 * that a busy machine does not cause elections.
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
    this.ports = freePorts(size);
  }

  static List<Integer> freePorts(int count) {
    List<ServerSocket> sockets = new ArrayList<>();
    List<Integer> ports = new ArrayList<>();
    try {
      for (int i = 0; i < count; i++) {
        ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        sockets.add(socket);
        ports.add(socket.getLocalPort());
      }
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ports.sort(null);
    return ports;
  }

  /** Leaves out --peers, for clusters that grow by --join. */
  LocalCluster withoutPeers() {
    listsPeers = false;
    return this;
  }

  /** Starts all nodes. */
  LocalCluster start() {
    for (int id = 1; id <= ports.size(); id++) {
      start(id);
    }
    return this;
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
    arguments.addAll(List.of("--election-timeout-min-ms", "600"));
    arguments.addAll(List.of("--election-timeout-max-ms", "1200", "--heartbeat-ms", "100"));
    arguments.addAll(List.of(options));
    OptionParser.Request request =
        OptionParser.parse(arguments.toArray(new String[0]), Map.of(), "test");
    return ((OptionParser.Serve) request).config();
  }

  Server.Dependencies dependencies() {
    return new Server.Dependencies("test", seed++, failures::add, wallMillis::get);
  }

  /** Raises the state to level 2, as a leader does once all members know it. */
  void raise() {
    assertThat(write(new RaiseLevel(RaiseLevel.NEWEST, ModelLimits.withHistory(1 << 24))))
        .matches(Outcome::isDone);
  }

  Outcome<Written> write(KvCommand command) {
    CompletableFuture<Outcome<Written>> written = new CompletableFuture<>();
    Requests requests = running.firstEntry().getValue().requests();
    requests.write(
        new WriteRequest(
            CommandCodec.encode(command),
            false,
            WriteRequest.Routing.ANY,
            requests.nowNanos() + 10_000_000_000L),
        written::complete);
    return written.join();
  }

  Requests requests(int id) {
    return running.get(id).requests();
  }

  /** Stops one node normally. */
  void stop(int id) {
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

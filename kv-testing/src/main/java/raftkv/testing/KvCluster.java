package raftkv.testing;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.node.contract.NodeStatus;
import raftkv.raft.NodeView;
import raftkv.server.EmbeddedNode;

/**
 * A real cluster in this JVM, with sockets on the loopback address and files in a temporary
 * directory. It serves {@code kv-client} and clients of etcd. Nodes are numbered from 1.
 *
 * <pre>{@code
 * try (KvCluster cluster = KvCluster.start(3)) {
 *   cluster.client().put("greeting", "hello");
 *   cluster.kill(cluster.leader());
 * }
 * }</pre>
 *
 * <p>A node that fails is stopped. The next call that starts or waits for a node, or else {@link
 * #close}, throws an {@link IllegalStateException} with the cause. This class is thread-safe.
 */
public final class KvCluster implements AutoCloseable {
  private static final long POLL_MILLIS = 5;
  private static final int START_ATTEMPTS = 5;

  private final Builder settings;
  private final Path directory;
  private final ClientConfig clientConfig;
  private final List<ReservedPort> ports = new ArrayList<>();
  private final Map<Integer, ClusterNode> nodes = new TreeMap<>();

  /** Those that have not been thrown yet: at most one for each start of a node. */
  private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();

  private final Map<Integer, List<String>> ownOptions = new TreeMap<>();
  private final Map<Integer, ManagedChannel> channels = new TreeMap<>();
  private @Nullable KvClient client;
  private boolean closed;

  /** The settings of a cluster. Immutable, so one builder can start many clusters. */
  public static final class Builder {
    private static final int MAX_NODES = 7;
    private static final long MIN_MEMORY_BYTES = 64L << 20;

    private int nodes = 1;
    private long memoryBytes = 128L << 20;
    private List<String> options = List.of();

    private Function<ClientConfig, KvClient> connector = KvClient::connect;
    private @Nullable Path directory;

    // For the tests of this product.
    LongSupplier wallMillis = System::currentTimeMillis;
    Supplier<ReservedPort> ports = ReservedPort::any;
    boolean listsPeers = true;
    boolean usesClientPorts;
    Duration timeout = Duration.ofSeconds(60);

    private Builder() {}

    private Builder copy() {
      Builder copy = new Builder();
      copy.nodes = nodes;
      copy.memoryBytes = memoryBytes;
      copy.options = options;
      copy.usesClientPorts = usesClientPorts;
      copy.connector = connector;
      copy.directory = directory;
      copy.wallMillis = wallMillis;
      copy.ports = ports;
      copy.listsPeers = listsPeers;
      copy.timeout = timeout;
      return copy;
    }

    /** Sets the number of nodes, from 1 to 7. Default: 1. */
    public Builder nodes(int count) {
      if (count < 1 || count > MAX_NODES) {
        throw new IllegalArgumentException("a cluster has 1 to 7 nodes, not " + count);
      }
      Builder copy = copy();
      copy.nodes = count;
      return copy;
    }

    /**
     * Sets the heap from which each node derives its limits, as {@code KV_HEAP} does. Nothing is
     * reserved. Default: 128 MiB.
     */
    public Builder memoryPerNode(long bytes) {
      if (bytes < MIN_MEMORY_BYTES) {
        throw new IllegalArgumentException("a node needs at least 64 MiB, not " + bytes + " bytes");
      }
      Builder copy = copy();
      copy.memoryBytes = bytes;
      return copy;
    }

    /**
     * Adds options of {@code kv-server} for all nodes, such as {@code "--tls-cert", file}. Parsing
     * them needs {@code info.picocli:picocli} on the class path.
     */
    public Builder options(String... words) {
      Builder copy = copy();
      copy.options = Stream.concat(options.stream(), Stream.of(words)).toList();
      return copy;
    }

    /** Sets how {@link KvCluster#client} connects, for example with TLS or credentials. */
    public Builder client(Function<ClientConfig, KvClient> connect) {
      Builder copy = copy();
      copy.connector = connect;
      return copy;
    }

    /** Keeps the nodes' data in this directory, which the cluster does not delete. */
    public Builder directory(Path parent) {
      Builder copy = copy();
      copy.directory = parent;
      return copy;
    }

    /** Creates the cluster with all nodes stopped, for {@link KvCluster#startNode}. */
    public KvCluster build() {
      return new KvCluster(this);
    }

    /** Starts all nodes, and waits until they are {@linkplain KvCluster#awaitReady ready}. */
    public KvCluster start() {
      for (int attempt = 1; ; attempt++) {
        KvCluster cluster = build();
        try {
          IntStream.rangeClosed(1, nodes).forEach(cluster::startNode);
          cluster.awaitReady();
          return cluster;
        } catch (RuntimeException | Error failure) {
          boolean lostPort = cluster.hasLostPort();
          try {
            cluster.close();
          } catch (RuntimeException another) {
            failure.addSuppressed(another);
          }
          if (!lostPort || attempt == START_ATTEMPTS) {
            throw failure;
          }
        }
      }
    }
  }

  private KvCluster(Builder settings) {
    this.settings = settings;
    try {
      for (int i = 0; i < (settings.usesClientPorts ? 2 : 1) * settings.nodes; i++) {
        ports.add(settings.ports.get());
      }
      // This checks the versions of gRPC and protobuf, which the nodes need too.
      this.clientConfig = ClientConfig.of(endpoints());
      this.directory = settings.directory == null ? temporaryDirectory() : settings.directory;
    } catch (RuntimeException failure) {
      ports.forEach(ReservedPort::close);
      throw failure;
    }
  }

  private static Path temporaryDirectory() {
    try {
      return Files.createTempDirectory("kv-testing-");
    } catch (IOException e) {
      throw new UncheckedIOException("cannot create the cluster's directory", e);
    }
  }

  /** Starts a cluster of that many nodes, and waits until it is ready. */
  public static KvCluster start(int nodes) {
    return builder().nodes(nodes).start();
  }

  /** Returns the default settings. */
  public static Builder builder() {
    return new Builder();
  }

  /** The number of nodes, whether they run or not. */
  public int size() {
    return settings.nodes;
  }

  /** The port of a node. It stays the same across restarts. */
  public int port(int id) {
    return ports.get(checked(id) - 1).number;
  }

  /** The address of a node, such as {@code 127.0.0.1:29501}. */
  public String endpoint(int id) {
    return ReservedPort.HOST + ":" + port(id);
  }

  /** The addresses of all nodes, for {@code kv-client}. */
  public List<String> endpoints() {
    return IntStream.rangeClosed(1, size()).mapToObj(this::endpoint).toList();
  }

  /** The addresses of all nodes as {@code http://} URIs, for jetcd. */
  public List<URI> uris() {
    return endpoints().stream().map(endpoint -> URI.create("http://" + endpoint)).toList();
  }

  /** The data directory of a node. */
  public Path directory(int id) {
    return directory.resolve("node" + checked(id));
  }

  /** A client of all nodes. Each call returns the same one, and the cluster closes it. */
  public synchronized KvClient client() {
    checkOpen();
    if (client == null) {
      client = settings.connector.apply(clientConfig);
    }
    return client;
  }

  /**
   * A plaintext gRPC channel to one node, for generated stubs. It is closed when the node is
   * stopped, so that the next one does not wait for a reconnect backoff.
   */
  public synchronized Channel channel(int id) {
    checkOpen();
    return channels.computeIfAbsent(
        id,
        node ->
            NettyChannelBuilder.forAddress(ReservedPort.HOST, port(node)).usePlaintext().build());
  }

  private void closeChannel(int id) {
    ManagedChannel channel = channels.remove(id);
    if (channel != null) {
      channel.shutdownNow();
    }
  }

  /** Whether a node is running. */
  public synchronized boolean isRunning(int id) {
    ClusterNode node = nodes.get(checked(id));
    return node != null && node.isRunning();
  }

  /**
   * Starts a stopped node on its port and with its data. Returns when the port is open, which does
   * not need a quorum; {@link #awaitReady} waits for more.
   *
   * @param options for this start of this node, in addition to {@link Builder#options}
   */
  public synchronized void startNode(int id, String... options) {
    checkOpen();
    checkFailures();
    if (isRunning(id)) {
      throw new IllegalStateException("node " + id + " is already running");
    }
    kill(id); // Waits until a failed node has released its port and directory.
    nodes.put(id, ClusterNode.start(nodeSettings(id, options), failures::add));
    ownOptions.put(id, List.of(options));
  }

  EmbeddedNode.Settings nodeSettings(int id, String... options) {
    List<Integer> ofMembers =
        ports.stream().skip(ports.size() - size()).map(port -> port.number).toList();
    Stream<String> clientPort =
        settings.usesClientPorts ? Stream.of("--client-port", "" + port(id)) : Stream.empty();
    return new EmbeddedNode.Settings(
        id,
        ofMembers.get(checked(id) - 1),
        settings.listsPeers ? ofMembers : List.of(),
        directory(id),
        Stream.of(clientPort, settings.options.stream(), Stream.of(options))
            .flatMap(words -> words)
            .toList(),
        settings.memoryBytes,
        settings.wallMillis);
  }

  /** Stops a node, if it runs, as SIGTERM would: a leader transfers leadership first. */
  public synchronized void stop(int id) {
    ClusterNode node = nodes.get(checked(id));
    closeChannel(id);
    if (node != null) {
      node.stop();
    }
  }

  /** Stops a node, if it runs, without transferring leadership or finishing its requests. */
  public synchronized void kill(int id) {
    ClusterNode node = nodes.get(checked(id));
    closeChannel(id);
    if (node != null) {
      node.kill();
    }
  }

  /**
   * Stops a node if it runs, and starts it with the options that it had. If a majority of the nodes
   * is running then, waits until they are ready.
   */
  public void restart(int id) {
    synchronized (this) {
      stop(id);
      startNode(id, ownOptions.getOrDefault(id, List.of()).toArray(new String[0]));
    }
    if (running().size() > size() / 2) {
      awaitReady();
    }
  }

  /** Waits until a running node leads, and returns its id. Gives up after a minute. */
  public int leader() {
    return await("no node leads", KvCluster::leaderAmong);
  }

  /** A deposed leader may not know it yet, so only the highest term counts. */
  private static @Nullable Integer leaderAmong(Map<Integer, NodeStatus> states) {
    long term = states.values().stream().mapToLong(state -> state.raft().term()).max().orElse(0);
    for (Map.Entry<Integer, NodeStatus> entry : states.entrySet()) {
      NodeView raft = entry.getValue().raft();
      if (raft.role() == NodeView.RoleName.LEADER && raft.term() == term) {
        return entry.getKey();
      }
    }
    return null;
  }

  /** Waits until there is a leader and all running nodes serve. Gives up after a minute. */
  public void awaitReady() {
    await(
        "the cluster is not ready",
        states ->
            states.values().stream().allMatch(KvCluster::isReady) ? leaderAmong(states) : null);
  }

  private static boolean isReady(NodeStatus state) {
    return state.isReady() && state.condition().isServing();
  }

  /** Polls the states of all running nodes until the function finds a node's id in them. */
  private int await(String problem, Function<Map<Integer, NodeStatus>, @Nullable Integer> find) {
    long deadline = System.nanoTime() + settings.timeout.toNanos();
    try {
      while (true) {
        Map<Integer, ClusterNode> running = running();
        checkOpen();
        checkFailures();
        if (running.isEmpty()) {
          throw new IllegalStateException("no node is running");
        }
        Map<Integer, NodeStatus> states = states(running);
        Integer found = states.size() == running.size() ? find.apply(states) : null;
        if (found != null) {
          return found;
        }
        if (System.nanoTime() - deadline > 0) {
          throw new IllegalStateException(
              problem + " after " + settings.timeout.toSeconds() + " s: " + describe(states));
        }
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while " + problem, e);
    }
  }

  private static Map<Integer, NodeStatus> states(Map<Integer, ClusterNode> running)
      throws InterruptedException {
    Map<Integer, NodeStatus> states = new TreeMap<>();
    for (Map.Entry<Integer, ClusterNode> entry : running.entrySet()) {
      NodeStatus state = entry.getValue().status();
      if (state != null) {
        states.put(entry.getKey(), state);
      }
    }
    return states;
  }

  private String describe(Map<Integer, NodeStatus> states) {
    List<String> parts = new ArrayList<>();
    for (int id = 1; id <= size(); id++) {
      NodeStatus state = states.get(id);
      String silent = isRunning(id) ? "does not respond" : "stopped";
      parts.add("node " + id + ": " + (state == null ? silent : state.condition()));
    }
    return String.join("; ", parts);
  }

  synchronized Map<Integer, ClusterNode> running() {
    Map<Integer, ClusterNode> running = new TreeMap<>(nodes);
    running.values().removeIf(node -> !node.isRunning());
    return running;
  }

  private boolean hasLostPort() {
    return IntStream.rangeClosed(1, size())
        .anyMatch(id -> !isRunning(id) && !ports.get(id - 1).isFree());
  }

  private int checked(int id) {
    if (id < 1 || id > size()) {
      throw new IllegalArgumentException("no node " + id + ": the ids are 1 to " + size());
    }
    return id;
  }

  private synchronized void checkOpen() {
    if (closed) {
      throw new IllegalStateException("the cluster is closed");
    }
  }

  /**
   * Reports the nodes that have failed, each only once.
   *
   * @throws IllegalStateException with the cause of the first failure, and the others suppressed
   */
  public void checkFailures() {
    RuntimeException first = failures.poll();
    if (first != null) {
      for (RuntimeException next = failures.poll(); next != null; next = failures.poll()) {
        first.addSuppressed(next);
      }
      throw first;
    }
  }

  /**
   * Closes the client, stops all nodes and deletes the temporary directory.
   *
   * @throws IllegalStateException if a node has failed, and no other call has reported it
   */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    try {
      if (client != null) {
        client.close();
      }
    } finally {
      IntStream.rangeClosed(1, size()).forEach(this::kill);
      ports.forEach(ReservedPort::close);
      if (settings.directory == null) {
        deleteDirectory();
      }
    }
    checkFailures();
  }

  private void deleteDirectory() {
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      failures.add(new UncheckedIOException("cannot delete " + directory, e));
    }
  }
}

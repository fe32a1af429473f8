package raftkv.e2e.cluster;

import static org.awaitility.Awaitility.await;
import static raftkv.e2e.cluster.Waiting.PATIENCE;
import static raftkv.e2e.cluster.Waiting.eventually;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.client.ClientConfig;
import raftkv.client.KvClient;
import raftkv.client.TlsConfig;
import raftkv.proto.kv.v1.Member;
import raftkv.proto.kv.v1.MembersResponse;
import raftkv.proto.kv.v1.StateHashResponse;
import raftkv.proto.kv.v1.StatusResponse;

/** The nodes of one cluster, with a client that asks them for their status. Owned by one thread. */
public final class Cluster implements AutoCloseable {
  private static final Duration QUESTION = Duration.ofMillis(500);

  /** Long election timeouts, for tests in which a busy machine must not cause an election. */
  public static final List<String> PATIENT_ELECTIONS =
      List.of("--election-timeout-min-ms", "1000", "--election-timeout-max-ms", "2000");

  /** For tests that assert an unchanged leader or term. Each election takes seconds. */
  public static final List<String> STABLE_LEADER =
      List.of("--election-timeout-min-ms", "4000", "--election-timeout-max-ms", "5000");

  private final Path directory;
  private final List<String> moreOptions;

  /** The members, and the nodes that have left or are yet to join. The observer knows them all. */
  private final List<NodeProcess> created = new ArrayList<>();

  private List<NodeProcess> nodes;
  private @Nullable TlsConfig tls;
  private @Nullable String rootPassword;
  private boolean discovery;
  private KvClient observer;

  private Cluster(Path directory, int size, List<String> moreOptions) {
    this.directory = directory;
    this.moreOptions = moreOptions;
    List<Integer> ports = Installation.freePorts(size);
    for (int id = 1; id <= size; id++) {
      List<Integer> peers = new ArrayList<>(ports);
      int port = peers.remove(/* index */ id - 1);
      created.add(new NodeProcess(id, port, directory.resolve("node" + id), peers, moreOptions));
    }
    nodes = List.copyOf(created);
    observer = connect(config(nodes.stream().map(NodeProcess::memberEndpoint).toList()));
  }

  /** Creates a cluster under the directory without starting its nodes. */
  public static Cluster of(int size, Path directory) {
    return new Cluster(directory, size, List.of());
  }

  /** Creates a cluster without starting its nodes; each node gets the additional options. */
  public static Cluster of(int size, Path directory, List<String> moreOptions) {
    return new Cluster(directory, size, moreOptions);
  }

  /** Starts three nodes and waits until they follow a leader. */
  public static Cluster started(Path directory) {
    return started(directory, List.of());
  }

  /** Starts three nodes with additional options and waits until they follow a leader. */
  public static Cluster started(Path directory, List<String> moreOptions) {
    Cluster cluster = new Cluster(directory, 3, moreOptions);
    try {
      cluster.startAll();
      cluster.awaitHealthy();
      return cluster;
    } catch (RuntimeException | Error failed) {
      cluster.close();
      throw failed;
    }
  }

  /** All members in the order of their ids, which start at 1. */
  public List<NodeProcess> nodes() {
    return nodes;
  }

  /** Returns the node with the id. */
  public NodeProcess node(int id) {
    return nodes.stream().filter(node -> node.id() == id).findFirst().orElseThrow();
  }

  /** Creates a node with a port and a directory of its own. It is neither started nor a member. */
  public NodeProcess newNode(int id) {
    int port = Installation.freePorts(1).get(0);
    Path data = directory.resolve("node" + id + "-" + port);
    NodeProcess node = new NodeProcess(id, port, data, List.of(), moreOptions);
    created.add(node);
    reconnect();
    return node;
  }

  /** Starts a new node with {@code --join}, and expects it to become a member. */
  public void join(NodeProcess node, String... options) {
    node.join(nodes.stream().map(NodeProcess::memberEndpoint).toList(), options);
    nodes =
        Stream.concat(nodes.stream(), Stream.of(node))
            .sorted(Comparator.comparingInt(NodeProcess::id))
            .toList();
  }

  /** No longer expects the node to be a member. It keeps running. */
  public void exclude(NodeProcess node) {
    nodes = without(node);
  }

  /** Returns all nodes except one. */
  public List<NodeProcess> without(NodeProcess one) {
    return nodes.stream().filter(node -> node != one).toList();
  }

  /** The addresses of all nodes. */
  public List<String> endpoints() {
    return nodes.stream().map(NodeProcess::endpoint).toList();
  }

  /** Creates a client that knows all nodes. The caller closes it. */
  public KvClient connect() {
    return connect(config(endpoints()));
  }

  /** The same with another timeout for its calls. */
  public KvClient connect(Duration timeout) {
    return connect(config(endpoints()).withTimeout(timeout));
  }

  private KvClient connect(ClientConfig config) {
    return builder(config).discovery(discovery).connect();
  }

  private KvClient.Builder builder(ClientConfig config) {
    KvClient.Builder builder = KvClient.builder(config);
    return rootPassword == null ? builder : builder.credentials("root", rootPassword);
  }

  /** From now on, new clients and this cluster's own log in as root. */
  public void useRoot(String password) {
    rootPassword = password;
    reconnect();
  }

  /** From now on, {@link #connect} creates clients that discover new members. */
  public void useDiscovery() {
    discovery = true;
  }

  /** For clients that know these nodes, with a certificate if the nodes need one. */
  public ClientConfig config(List<String> endpoints) {
    ClientConfig plain = ClientConfig.of(endpoints);
    return tls == null ? plain : plain.withTls(tls);
  }

  /** Gives these files to all clients that are created from now on, and to this cluster's own. */
  public void useTls(TlsConfig files) {
    tls = files;
    reconnect();
  }

  /** The files that clients use, or null without TLS. */
  public @Nullable TlsConfig tls() {
    return tls;
  }

  private void reconnect() {
    observer.close();
    observer =
        builder(config(created.stream().map(NodeProcess::memberEndpoint).toList())).connect();
  }

  /** Creates a client that talks to one node only. The caller closes it. */
  public static KvClient connectTo(NodeProcess node) {
    return KvClient.connect(ClientConfig.of(List.of(node.endpoint())));
  }

  /** Starts all nodes that are not running. */
  public void startAll() {
    nodes.stream().filter(node -> !node.isRunning()).forEach(NodeProcess::start);
  }

  /** Asks a node for its status. Returns null if the node does not answer. */
  public @Nullable StatusResponse status(NodeProcess node) {
    if (!node.isRunning()) {
      return null;
    }
    return observer
        .cluster()
        .status(created.indexOf(node), QUESTION)
        .exceptionally(e -> null)
        .join();
  }

  /**
   * Returns the hash of a node's state at an index, after waiting until the node has applied it.
   */
  public String hashAt(NodeProcess node, long index) {
    StateHashResponse answer =
        observer.cluster().stateHash(created.indexOf(node), index, PATIENCE).join();
    return answer.getStateHash();
  }

  /**
   * Returns the current leader, or null if there is none. A leader has that role in the highest
   * term that any node reports, has recent contact with a majority, and is named as leader by
   * another node.
   */
  public @Nullable NodeProcess leader() {
    return Leaders.find(nodes, nodes.stream().map(this::status).toList());
  }

  /** Waits for a leader. */
  public NodeProcess awaitLeader() {
    return eventually("a leader").until(this::leader, Objects::nonNull);
  }

  /** Waits for a leader other than the old one. */
  public NodeProcess awaitLeaderOtherThan(NodeProcess old) {
    return eventually("a leader other than " + old)
        .until(this::leader, leader -> leader != null && leader != old);
  }

  /** Transfers leadership until the node leads, because a leader abandons a slow transfer. */
  public void makeLeader(NodeProcess next) {
    eventually(next + " leads")
        .ignoreExceptionsInstanceOf(CompletionException.class)
        .until(() -> {
          if (leader() != next) {
            observer.cluster().transferLeadership(next.id()).join();
          }
          return leader() == next;
        });
  }

  /** Waits until every node runs, knows a leader, and has applied what the leader had committed. */
  public NodeProcess awaitHealthy() {
    NodeProcess leader = awaitLeader();
    long index = awaitValue("the status of " + leader, () -> status(leader)).getCommitIndex();
    eventually(this + " healthy")
        .until(() -> nodes.stream().allMatch(node -> follows(status(node), index)));
    return awaitLeader();
  }

  /**
   * Waits until the leader lists exactly the expected members, all as voters that count, and they
   * are healthy. Returns the leader.
   */
  public NodeProcess awaitVoters() {
    List<String> expected = nodes.stream().map(node -> node.id() + " votes").toList();
    eventually("the members of " + this).until(this::listedMembers, expected::equals);
    return awaitHealthy();
  }

  private List<String> listedMembers() {
    NodeProcess leader = leader();
    if (leader == null) {
      return List.of();
    }
    return observer
        .cluster()
        .members(created.indexOf(leader), QUESTION)
        .thenApply(MembersResponse::getMembersList)
        .exceptionally(silent -> List.of())
        .join()
        .stream()
        .map(Cluster::describe)
        .toList();
  }

  private static String describe(Member member) {
    return member.getNodeId() + (member.getCounts() ? " votes" : " does not count");
  }

  private static boolean follows(@Nullable StatusResponse status, long index) {
    return status != null
        && status.getLeaderId() != 0
        && status.getAppliedIndex() >= index
        && !status.getClientPortClosed();
  }

  /** Repeats a question until its answer is not null, and returns the answer. */
  public <T> T awaitValue(String what, Callable<@Nullable T> question) {
    List<T> found = new ArrayList<>();
    await(what)
        .atMost(PATIENCE)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> {
          T value = question.call();
          if (value != null) {
            found.add(value);
          }
          return value != null;
        });
    return found.get(0);
  }

  /** Kills all nodes that still run. */
  @Override
  public void close() {
    observer.close();
    created.forEach(NodeProcess::dispose);
  }

  @Override
  public String toString() {
    return "cluster of " + endpoints();
  }
}

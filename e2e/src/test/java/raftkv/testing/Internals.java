package raftkv.testing;

import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import raftkv.errors.Outcome;
import raftkv.node.contract.RequestDeadline;
import raftkv.node.contract.Requests;
import raftkv.node.contract.WriteRequest;
import raftkv.ports.Written;
import raftkv.server.EmbeddedNode;
import raftkv.state.model.CommandCodec;
import raftkv.state.model.KvCommand;

/** What the tests of the server need from a {@link KvCluster} beyond its public API. */
public final class Internals {
  /** The time of tokens and the audit log. It stands still, so no key rotates during a test. */
  public static final long WALL_MILLIS = 1_800_000_000_000L;

  /** Set by {@code e2e/client-port}. */
  private static final boolean USES_CLIENT_PORTS = Boolean.getBoolean("test.clientPort");

  private Internals() {}

  /** Whether the ports of a cluster from {@link #clusterIn} have this method. */
  public static boolean serves(String fullMethodName) {
    return !USES_CLIENT_PORTS || !fullMethodName.startsWith("raft.");
  }

  /** A cluster whose files outlive it, with room for tests of large and numerous requests. */
  public static KvCluster.Builder clusterIn(Path directory, int nodes) {
    return clusterIn(directory, nodes, () -> WALL_MILLIS);
  }

  /** The same, with a clock that the test moves. */
  public static KvCluster.Builder clusterIn(Path directory, int nodes, LongSupplier wallMillis) {
    KvCluster.Builder builder =
        KvCluster.builder().directory(directory).nodes(nodes).memoryPerNode(768L << 20);
    builder.wallMillis = wallMillis;
    builder.usesClientPorts = USES_CLIENT_PORTS;
    return builder;
  }

  /** A cluster whose ports and channels are those of {@code --client-port}. */
  public static KvCluster.Builder withClientPorts(KvCluster.Builder builder) {
    builder.usesClientPorts = true;
    return builder;
  }

  public static EmbeddedNode node(KvCluster cluster, int id) {
    return cluster.running().get(id).embedded();
  }

  /** Stopped nodes without {@code --peers}, for clusters that grow by {@code --join}. */
  public static KvCluster withoutPeers(Path directory, int nodes) {
    KvCluster.Builder builder = clusterIn(directory, nodes);
    builder.listsPeers = false;
    return builder.build();
  }

  /** What the cluster would start that node with. */
  public static EmbeddedNode.Settings settings(KvCluster cluster, int id) {
    return cluster.nodeSettings(id);
  }

  /** Passes requests to a running node, bypassing its APIs. */
  public static Requests requests(KvCluster cluster, int id) {
    return cluster.running().get(id).embedded().requests();
  }

  /** Writes a command through the first running node, bypassing its APIs. */
  public static Outcome<Written> write(KvCluster cluster, KvCommand command) {
    CompletableFuture<Outcome<Written>> written = new CompletableFuture<>();
    Requests requests = requests(cluster, cluster.running().keySet().iterator().next());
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
}

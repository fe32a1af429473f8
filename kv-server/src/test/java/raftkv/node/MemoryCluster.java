package raftkv.node;

import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EntryCodec;
import raftkv.ports.StateMachine;
import raftkv.raft.Bytes;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;

/** A cluster in one thread, on virtual time. */
public final class MemoryCluster {
  public final VirtualTime time = new VirtualTime();
  final MemoryNetwork network = new MemoryNetwork(time);
  final long seed;
  public UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  /** Creates the state machine of a node that starts. */
  Function<ClusterNode, StateMachine> machines = node -> node.machine;

  Bytes limits = Bytes.EMPTY;

  /** The size of the log that is kept from before a snapshot. */
  long retainedLogBytes = 32L << 20;

  long cachedLogBytes = 4L << 20;

  private final List<ClusterNode> nodes = new ArrayList<>();
  private final List<NodeId> members = new ArrayList<>();

  public MemoryCluster(int size, long seed) {
    this.seed = seed;
    for (int i = 1; i <= size; i++) {
      members.add(new NodeId(i));
    }
    members.forEach(member -> nodes.add(new ClusterNode(this, member)));
  }

  /** Creates a cluster and waits until it has a leader. */
  public static MemoryCluster formed(int size, long seed) {
    MemoryCluster cluster = new MemoryCluster(size, seed);
    cluster.startAll();
    cluster.awaitLeader();
    return cluster;
  }

  RaftConfig configOf(NodeId self) {
    RaftConfig of = RaftConfig.of(self, members, new EntryCodec(), limits);
    return new RaftConfig(
        self,
        members,
        of.format(),
        of.limits(),
        of.elections(),
        of.flow(),
        cachedLogBytes,
        100 * MILLI,
        of.newestLevel(),
        true);
  }

  public void startAll() {
    nodes.forEach(ClusterNode::start);
  }

  public ClusterNode node(int id) {
    return nodes.get(id - 1);
  }

  public List<ClusterNode> running() {
    return nodes.stream().filter(ClusterNode::isUp).toList();
  }

  /** The leader with the highest term, or null. */
  @Nullable ClusterNode leader() {
    ClusterNode leader = null;
    long term = 0;
    for (ClusterNode node : running()) {
      NodeStatus status = node.status();
      if (node.id.equals(status.raft().leader()) && status.raft().term() > term) {
        leader = node;
        term = status.raft().term();
      }
    }
    return leader;
  }

  public ClusterNode awaitLeader() {
    await("a leader", () -> leader() != null && leader().status().condition().isEmpty());
    return leaderNow();
  }

  public ClusterNode leaderNow() {
    ClusterNode leader = leader();
    if (leader == null) {
      throw new IllegalStateException("there is no leader");
    }
    return leader;
  }

  /** Waits until another node leads. */
  public ClusterNode awaitLeaderOtherThan(ClusterNode old) {
    await("another leader", () -> leader() != null && leader() != old);
    return leaderNow();
  }

  /** A running node other than the given ones. */
  public ClusterNode otherThan(ClusterNode... excluded) {
    List<ClusterNode> not = List.of(excluded);
    return running().stream().filter(node -> !not.contains(node)).findFirst().orElseThrow();
  }

  public void pass(long millis) {
    time.pass(millis * MILLI);
  }

  public void await(String what, BooleanSupplier holds) {
    for (int millis = 0; millis < 10_000; millis += 5) {
      if (holds.getAsBoolean()) {
        return;
      }
      pass(5);
    }
    throw new AssertionError("not within 10 s: " + what);
  }

  public <T> T await(Answer<T> answer) {
    if (!time.passUntil(answer::isThere, 20_000 * MILLI)) {
      throw new AssertionError("never answered");
    }
    return answer.get();
  }

  void cutOff(ClusterNode lonely) {
    for (ClusterNode other : nodes) {
      if (other != lonely) {
        network.cut(lonely.id.value(), other.id.value());
      }
    }
  }
}

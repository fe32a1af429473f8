package raftkv.node;

import static raftkv.node.VirtualTime.MILLI;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import raftkv.node.contract.NodeStatus;
import raftkv.node.turn.LogPolicy;
import raftkv.node.turn.NodeConfig;
import raftkv.ports.EntryCodec;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.state.model.KvLimits;

/** A cluster whose members never change. */
public final class FixedCluster extends KvCluster {
  private final long seed;
  public UnaryOperator<NodeConfig> tuning = UnaryOperator.identity();

  /** The size of the log that is kept from before a snapshot. */
  long retainedLogBytes = 32L << 20;

  KvLimits limits = KvLimits.DEFAULTS;
  long cachedLogBytes = 4L << 20;

  private final List<KvNode> nodes = new ArrayList<>();
  private final List<NodeId> members = new ArrayList<>();

  public FixedCluster(int size, long seed) {
    this.seed = seed;
    for (int i = 1; i <= size; i++) {
      members.add(new NodeId(i));
    }
    for (NodeId member : members) {
      nodes.add(new KvNode(this, member));
    }
    network.pieceBytes = 256;
  }

  /** Creates a cluster and {@linkplain #form forms} it. */
  public static FixedCluster formed(int size, long seed) {
    FixedCluster cluster = new FixedCluster(size, seed);
    cluster.form();
    return cluster;
  }

  /** Starts all nodes, waits until they have reached the newest level, and returns the leader. */
  public KvNode form() {
    startAll();
    await("the newest level", () -> nodes.stream().allMatch(KvNode::isAtNewestLevel));
    return awaitLeader();
  }

  @Override
  long seedOf(NodeId node, int run) {
    return seed * 1_000 + node.value() * 100L + run;
  }

  @Override
  NodeConfig configOf(NodeId self) {
    RaftConfig of = RaftConfig.of(self, members, new EntryCodec(), limits.encode());
    RaftConfig raft =
        new RaftConfig(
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
    return tuning.apply(
        NodeConfig.of(raft).withLog(LogPolicy.DEFAULT.withRetainedBytes(retainedLogBytes)));
  }

  /** Makes each node serve and support only that level from its next start. */
  FixedCluster supportingLevel(int level) {
    nodes.forEach(node -> node.newestLevel = level);
    nodes.forEach(node -> node.servedLevel = level);
    return this;
  }

  /** Sets the size of log segments for the next start of each node. */
  public void segmentsOf(int bytes) {
    nodes.forEach(node -> node.wal = KvNode.segmentsOf(bytes));
  }

  public void startAll() {
    nodes.forEach(KvNode::start);
  }

  public KvNode node(int id) {
    return nodes.get(id - 1);
  }

  public List<KvNode> running() {
    return nodes.stream().filter(KvNode::isUp).toList();
  }

  /** The leader with the highest term, or null. */
  @Nullable KvNode leader() {
    KvNode leader = null;
    long term = 0;
    for (KvNode node : running()) {
      NodeStatus status = node.status();
      if (node.id.equals(status.raft().leader()) && status.raft().term() > term) {
        leader = node;
        term = status.raft().term();
      }
    }
    return leader;
  }

  public KvNode awaitLeader() {
    await("a leader", () -> leader() != null && leader().status().condition().isHealthy());
    return leaderNow();
  }

  public KvNode leaderNow() {
    KvNode leader = leader();
    if (leader == null) {
      throw new IllegalStateException("there is no leader");
    }
    return leader;
  }

  /** Waits until another node leads. */
  public KvNode awaitLeaderOtherThan(KvNode old) {
    await("another leader", () -> leader() != null && leader() != old);
    return leaderNow();
  }

  /** A running node other than the given ones. */
  public KvNode otherThan(KvNode... excluded) {
    List<KvNode> not = List.of(excluded);
    return running().stream().filter(node -> !not.contains(node)).findFirst().orElseThrow();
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

  void cutOff(KvNode lonely) {
    for (KvNode other : nodes) {
      if (other != lonely) {
        network.cut(lonely.id.value(), other.id.value());
      }
    }
  }
}

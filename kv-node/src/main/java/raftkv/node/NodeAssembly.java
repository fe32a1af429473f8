package raftkv.node;

import java.util.random.RandomGenerator;
import raftkv.node.turn.Inbox;
import raftkv.node.turn.NodeConfig;
import raftkv.node.turn.NodeContext;
import raftkv.node.turn.NodePorts;
import raftkv.ports.EventLoop;
import raftkv.ports.LogStore;
import raftkv.raft.DurableState;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftNode;

/**
 * Creates a node from its ports, in production and in simulation. This takes two steps: opening the
 * log store needs a listener, and the node needs the data from the log store.
 */
public final class NodeAssembly {
  private final NodeConfig config;
  private final EventLoop loop;
  private final Inbox inbox;

  /** The first step: creates the listener for the log store. */
  public NodeAssembly(NodeConfig config, EventLoop loop) {
    this.config = config;
    this.loop = loop;
    this.inbox = new Inbox(loop, config);
  }

  /** The listener of the log store. Can be called from any thread. */
  public LogStore.Listener completions() {
    return inbox;
  }

  /**
   * The second step: creates the node, which does nothing until {@link RaftRuntime#start}.
   *
   * <p>May block to write to the data directory.
   *
   * @param durable the data from the log store
   * @param random used for election timeouts and new identities
   */
  public RaftRuntime assemble(DurableState durable, NodePorts ports, RandomGenerator random) {
    long now = loop.nowNanos();
    RaftConfig raftConfig = config.raft().withNewestLevel(ports.machine().newestLevel());
    RaftNode raft = RaftNode.restore(raftConfig, durable, random, now);
    NodeContext context =
        new NodeContext(
            config,
            raft,
            durable.commitIndex(),
            ports.fences().raised(),
            loop::nowNanos,
            inbox::wake);
    context.tick(now);
    return new RaftRuntime(loop, inbox, context, ports, durable, random::nextLong);
  }
}

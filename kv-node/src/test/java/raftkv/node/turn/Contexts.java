package raftkv.node.turn;

import java.util.List;
import raftkv.ports.EntryCodec;
import raftkv.raft.Bytes;
import raftkv.raft.DurableState;
import raftkv.raft.NodeId;
import raftkv.raft.RaftConfig;
import raftkv.raft.RaftNode;
import raftkv.raft.Xoshiro256;

/** Contexts for tests of a single part of a node. */
public final class Contexts {
  private Contexts() {}

  /** The context of a single node without data, whose clock stands still. */
  public static NodeContext blank() {
    RaftConfig config =
        RaftConfig.of(new NodeId(1), List.of(new NodeId(1)), new EntryCodec(), Bytes.EMPTY);
    RaftNode raft = RaftNode.restore(config, DurableState.BLANK, new Xoshiro256(1), 0);
    return new NodeContext(NodeConfig.of(config), raft, 0, null, () -> 0, () -> {});
  }
}

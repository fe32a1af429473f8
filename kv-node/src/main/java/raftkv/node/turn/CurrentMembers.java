package raftkv.node.turn;

import java.util.List;
import org.jspecify.annotations.Nullable;
import raftkv.raft.Configuration;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/** The configuration that the core published last, from this node's point of view. Immutable. */
public final class CurrentMembers {
  private final Configuration configuration;
  private final List<NodeId> peers;
  private final List<NodeId> otherVoters;

  public CurrentMembers(NodeId self, Configuration configuration) {
    this.configuration = configuration;
    this.peers = configuration.peersOf(self);
    this.otherVoters = peers.stream().filter(configuration.voters()::contains).toList();
  }

  /** All members but this node, in ascending order. */
  public List<NodeId> peers() {
    return peers;
  }

  /** The voters in ascending order, including wiped ones. */
  public List<NodeId> voters() {
    return configuration.voters();
  }

  public List<NodeId> otherVoters() {
    return otherVoters;
  }

  public int majority() {
    return configuration.majority();
  }

  public boolean isMember(NodeId node) {
    return configuration.members().contains(node);
  }

  public boolean isVoter(NodeId node) {
    return configuration.voters().contains(node);
  }

  public boolean isReplica(NodeId node) {
    Membership latest = configuration.latest();
    return latest != null && latest.isReplica(node);
  }

  /** The member's recorded address; null before the first CONFIG entry. */
  public @Nullable String address(NodeId node) {
    Membership latest = configuration.latest();
    return latest == null ? null : latest.address(node);
  }

  /** The index of the newest committed CONFIG entry, or 0. */
  public long committedIndex() {
    Membership committed = configuration.committed();
    return committed == null ? 0 : committed.configurationIndex();
  }
}

package raftkv.node.members;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import raftkv.errors.Refusal;
import raftkv.node.turn.JoinSettings;
import raftkv.node.turn.NodeContext;
import raftkv.ports.Transport;
import raftkv.raft.MemberChange;
import raftkv.raft.Membership;
import raftkv.raft.NodeId;

/**
 * A node that is the only founder, and has no other node to ask, forms a cluster whenever it starts
 * without data. Once its cluster has other voters, that would be a second cluster beside theirs
 * (safety rule 13.24). Owned by the loop.
 */
record SoleFounder(NodeContext context, Transport transport) {

  /** Refuses the change that would give such a node's cluster its second voter. Else null. */
  @Nullable Refusal objection(MemberChange change, Membership membership) {
    String voter = newVoter(change, membership);
    return voter != null && formsAlone(membership) && !hasOtherVoters(membership)
        ? MemberRefusals.wouldFormSecondCluster(context.self(), voter)
        : null;
  }

  /** Whether the cluster has grown, and this node was started without a way back to it. */
  boolean wouldFormSecondCluster() {
    Membership membership = context.raft.configuration().latest();
    return membership != null
        && membership.isMember(context.self())
        && formsAlone(membership)
        && hasOtherVoters(membership);
  }

  /** The address of the node that the change makes a voter, at once or when it has caught up. */
  private static @Nullable String newVoter(MemberChange change, Membership membership) {
    NodeId node = change.node();
    if (change instanceof MemberChange.Add add) {
      return add.replica() || membership.isMember(node) ? null : add.address();
    }
    boolean promotes = change instanceof MemberChange.Promote && membership.isReplica(node);
    return promotes ? membership.address(node) : null;
  }

  /** A learner counts, because it is promoted without a request. */
  private boolean hasOtherVoters(Membership membership) {
    return membership.allMembers().stream()
        .anyMatch(node -> !node.equals(context.self()) && !membership.isReplica(node));
  }

  private boolean formsAlone(Membership membership) {
    return context.config.raft().founders().equals(List.of(context.self()))
        && context.config.join().addresses().stream().allMatch(one -> isOwn(one, membership));
  }

  /** A configuration that all nodes share, as after a migration, names this node too. */
  private boolean isOwn(String address, Membership membership) {
    JoinSettings join = context.config.join();
    NodeId self = context.self();
    return Stream.of(
            join.advertised(), transport.startupAddresses().get(self), membership.address(self))
        .anyMatch(address::equalsIgnoreCase);
  }
}
